namespace Veche.Client;

/// <summary>The names of the client's OpenTelemetry sources.</summary>
public static class VecheTelemetry
{
    /// <summary>For <c>AddSource</c> of a tracer: a span for each call, retries included.</summary>
    public const string ActivitySourceName = "Veche.Client";

    /// <summary>For <c>AddMeter</c> of a meter provider.</summary>
    public const string MeterName = "Veche.Client";
}
