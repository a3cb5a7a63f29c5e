using Microsoft.Extensions.Logging;
using Veche.Api.Members;

namespace Veche.Server.Tls;

/// <summary>Logs a certificate that expires soon, has expired or is not valid yet: at the start, within a minute of a change, and then once a day.</summary>
internal sealed partial class CertificateWarnings(MemberCertificates certificates, ILogger logger, TimeProvider time) : IAsyncDisposable
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();

    /// <summary>The last problem that was logged for each setting.</summary>
    private readonly Dictionary<string, (string Problem, DateTimeOffset At)> _logged = [];
    private ITimer? _timer;

    public void Start()
    {
        if (certificates is not { Client: null, Peer: null })
        {
            Check();
            _timer = time.CreateTimer(_ => Check(), null, CheckInterval, CheckInterval);
        }
    }

    public ValueTask DisposeAsync() => _timer?.DisposeAsync() ?? ValueTask.CompletedTask;

    private void Check()
    {
        DateTimeOffset now = time.GetUtcNow();
        lock (_lock)
        {
            foreach (CertificateView view in certificates.At(now))
            {
                if (view.State == CertificateState.Valid)
                {
                    if (_logged.Remove(view.Setting))
                    {
                        IsValidAgain(view.Setting, DateTimeOffset.FromUnixTimeMilliseconds(view.NotAfterMs));
                    }
                }
                else if (!_logged.TryGetValue(view.Setting, out (string Problem, DateTimeOffset At) last)
                    || last.Problem != view.Problem
                    || now - last.At >= RepeatInterval)
                {
                    _logged[view.Setting] = (view.Problem, now);
                    HasProblem(view.State is CertificateState.Expired or CertificateState.NotYetValid ? LogLevel.Error : LogLevel.Warning, view.Problem);
                }
            }
        }
    }

    [LoggerMessage(EventId = 710, Message = "{Problem}. Replace the file; the member reloads it without a restart")]
    private partial void HasProblem(LogLevel level, string problem);

    [LoggerMessage(EventId = 711, Level = LogLevel.Information, Message = "the certificates in --{Setting} are valid until {NotAfter:yyyy-MM-dd}")]
    private partial void IsValidAgain(string setting, DateTimeOffset notAfter);
}
