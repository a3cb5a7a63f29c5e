namespace Veche.Fuzz;

/// <summary>A reader of bytes from outside, with what must hold for any input.</summary>
internal interface IFuzzTarget
{
    /// <summary>Valid inputs to start from.</summary>
    IEnumerable<byte[]> Seeds();

    /// <summary>Throws when the input shows a bug.</summary>
    void Run(byte[] input);
}
