namespace Veche.Replica.Images;

/// <summary>An image that can also be written as it is stored, which is shorter but differs between members.</summary>
internal interface INativeImage
{
    /// <summary>False when it is stored as <see cref="IStateImage.WriteTo"/> writes it.</summary>
    bool HasNativeFormat { get; }

    void WriteNativeTo(Stream destination);
}
