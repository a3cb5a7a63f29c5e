namespace Veche.Replica.Integrity;

/// <summary>An image whose bytes differ between equal states, and which hashes its own content.</summary>
internal interface IHashedImage
{
    /// <summary>Ends the path of a part that earlier versions of Veche do not hash. A state with one is not compared with theirs.</summary>
    const string IndexSuffix = " (index)";

    /// <summary>A hash for each path below <see cref="Capabilities.State"/>.</summary>
    Dictionary<string, ulong> HashParts(CancellationToken cancellationToken);
}
