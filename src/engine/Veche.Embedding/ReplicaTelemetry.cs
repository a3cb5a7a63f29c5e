namespace Veche.Embedding;

/// <summary>The names under which replicas publish their metrics and traces.</summary>
public static class ReplicaTelemetry
{
    /// <summary>The meter's name, for OpenTelemetry's <c>AddMeter</c>.</summary>
    public const string MeterName = "Veche.Replica";

    /// <summary>The activity source's name, for OpenTelemetry's <c>AddSource</c>.</summary>
    public const string ActivitySourceName = "Veche.Replica";
}
