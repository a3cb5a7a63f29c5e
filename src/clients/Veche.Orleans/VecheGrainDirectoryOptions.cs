namespace Veche.Orleans;

/// <summary>Where a grain directory is kept.</summary>
public sealed class VecheGrainDirectoryOptions
{
    /// <summary>The key prefix; the ID of the Orleans cluster and the name of the directory follow. Default <c>orleans-directory/</c>.</summary>
    public string Prefix { get; set; } = "orleans-directory/";

    /// <summary>The service key of the client, as passed to <c>AddKeyedVecheClient</c>; null for the default client.</summary>
    public string? Client { get; set; }
}
