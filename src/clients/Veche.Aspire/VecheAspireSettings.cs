using Veche.Extensions;

namespace Veche.Aspire;

/// <summary>
/// Settings of the Aspire client integration. They are bound from the configuration section <c>Aspire:Veche</c>, or from
/// <c>Aspire:Veche:name</c> for a keyed client.
/// </summary>
public sealed class VecheAspireSettings
{
    /// <summary>
    /// The members' URLs with commas between them, or <c>Endpoints=http://a:2379,http://b:2379;User=shop;Password=…</c>. Default: the
    /// connection string of the client's name.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>Disables the health check. Default false.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>Disables tracing. Default false.</summary>
    public bool DisableTracing { get; set; }

    /// <summary>Disables metrics. Default false.</summary>
    public bool DisableMetrics { get; set; }

    /// <summary>Overrides the client's settings. Default null.</summary>
    public Action<VecheClientSettings>? ConfigureClient { get; set; }
}
