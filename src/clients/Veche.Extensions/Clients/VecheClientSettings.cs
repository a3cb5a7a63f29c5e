using Microsoft.Extensions.Logging;
using Veche.Client;

namespace Veche.Extensions;

/// <summary>
/// The main <see cref="VecheClientOptions"/> in a form that configuration can bind, with the same defaults.
/// </summary>
public sealed class VecheClientSettings
{
    private Func<VecheClientOptions, VecheClientOptions> _change = static options => options;

    /// <summary>The members, as <c>http://host:port</c> or <c>https://host:port</c>. At least one.</summary>
    public IList<string> Endpoints { get; set; } = [];

    /// <summary>The user name for authentication; null for none.</summary>
    public string? User { get; set; }

    /// <summary>The password of <see cref="User"/>.</summary>
    public string? Password { get; set; }

    /// <summary>The deadline of a call, retries included. Default 5 seconds.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The deadline of one attempt of a retryable call. Default 2 seconds.</summary>
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>The time limit for connecting. Default 1 second.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <inheritdoc cref="VecheClientOptions.LeaseSafetyMargin"/>
    public TimeSpan? LeaseSafetyMargin { get; set; }

    /// <summary>
    /// Sets options that configuration cannot express: certificates, a custom handler or channel, default call settings. Changes are applied in order.
    /// </summary>
    public VecheClientSettings Change(Func<VecheClientOptions, VecheClientOptions> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        Func<VecheClientOptions, VecheClientOptions> before = _change;
        _change = options => change(before(options));
        return this;
    }

    internal VecheClientOptions ToOptions(ILoggerFactory? loggers = null)
    {
        var options = new VecheClientOptions
        {
            Endpoints = [.. Endpoints],
            User = User,
            Password = Password,
            Timeout = Timeout,
            AttemptTimeout = AttemptTimeout,
            ConnectTimeout = ConnectTimeout,
            LeaseSafetyMargin = LeaseSafetyMargin,
        };
        return _change(loggers is null ? options : options with { Loggers = loggers });
    }
}
