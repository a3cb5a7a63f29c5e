namespace Veche.Orleans;

/// <summary>Where the membership of silos is kept.</summary>
public sealed class VecheClusteringOptions
{
    /// <summary>The key prefix; the ID of the Orleans cluster follows. Default <c>orleans/</c>.</summary>
    public string Prefix { get; set; } = "orleans/";

    /// <summary>The service key of the client, as passed to <c>AddKeyedVecheClient</c>; null for the default client.</summary>
    public string? Client { get; set; }
}
