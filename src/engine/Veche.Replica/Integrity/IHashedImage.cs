namespace Veche.Replica.Integrity;

/// <summary>An image whose bytes differ between equal states, and which hashes its own content.</summary>
internal interface IHashedImage
{
    /// <summary>A hash for each path below <see cref="Capabilities.State"/>.</summary>
    Dictionary<string, ulong> HashParts(CancellationToken cancellationToken);
}
