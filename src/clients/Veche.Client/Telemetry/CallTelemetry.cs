using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;

namespace Veche.Client.Telemetry;

/// <summary>
/// One call, as OpenTelemetry's conventions for clients of databases have it. Keys and values are in nothing that is told: they may be secret.
/// </summary>
internal sealed class CallTelemetry : IDisposable
{
    private const string SystemName = "veche";

    private static readonly string? Version = typeof(CallTelemetry).Assembly.GetName().Version?.ToString(3);
    private static readonly ActivitySource Source = new(VecheTelemetry.ActivitySourceName, Version);
    private static readonly Meter Meter = new(VecheTelemetry.MeterName, Version);
    private static readonly Counter<long> Repetitions = Meter.CreateCounter<long>("veche.client.repetitions", "{repetition}", "Attempts after the first one.");
    private static readonly Histogram<double> Durations = Meter.CreateHistogram<double>(
        "db.client.operation.duration",
        "s",
        "Duration of calls, retries included.",
#if NET9_0_OR_GREATER
        tags: null,
        new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10] });
#else
        tags: null);
#endif

    private readonly string _operation;
    private readonly Activity? _activity;
    private readonly long _started = Stopwatch.GetTimestamp();
    private int _repetitions;
    private Uri? _member;
    private string? _error;

    /// <param name="operation">What is done, in a word.</param>
    public CallTelemetry(string operation)
    {
        _operation = operation;
        _activity = Source.StartActivity(operation, ActivityKind.Client);
    }

    /// <summary>An attempt is made at a member.</summary>
    public void Ask(Uri member) => _member = member;

    /// <summary>It is going to be tried again.</summary>
    public void Repeat(string reason)
    {
        _repetitions++;
        Repetitions.Add(1, new KeyValuePair<string, object?>("db.operation.name", _operation));
        _activity?.AddEvent(new ActivityEvent("repetition", tags: new ActivityTagsCollection { ["reason"] = reason }));
    }

    /// <summary>It has failed for good.</summary>
    public void Fail(Exception exception)
    {
        _error = exception is VecheRefusedException refused ? refused.Code.ToString() : exception.GetType().FullName;
        _activity?.SetStatus(ActivityStatusCode.Error, exception.Message);
        if (exception is VecheRefusedException { Code: var code })
        {
            _activity?.SetTag("db.response.status_code", ((int)code).ToString(CultureInfo.InvariantCulture));
        }
    }

    public void Dispose()
    {
        var tags = new TagList { { "db.system.name", SystemName }, { "db.operation.name", _operation } };
        if (_member is { } member)
        {
            tags.Add("server.address", member.Host);
            tags.Add("server.port", member.Port);
        }

        if (_error is not null)
        {
            tags.Add("error.type", _error);
        }

        Durations.Record(Stopwatch.GetElapsedTime(_started).TotalSeconds, tags);
        if (_activity is null)
        {
            return;
        }

        foreach ((string name, object? value) in tags)
        {
            _activity.SetTag(name, value);
        }

        if (_repetitions > 0)
        {
            _activity.SetTag("veche.repetitions", _repetitions);
        }

        _activity.Dispose();
    }
}
