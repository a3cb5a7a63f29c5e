namespace Veche.Lab.Clients;

/// <summary>Who came up with a request.</summary>
internal enum Origin
{
    /// <summary>A background client that writes each key once.</summary>
    Keys,

    /// <summary>A background client that works on registers.</summary>
    Registers,

    Script,
}

/// <summary>What a client wants, over all its attempts.</summary>
/// <param name="Origin">Who came up with it.</param>
/// <param name="Kind">What it is.</param>
/// <param name="Key">Empty for all keys.</param>
/// <param name="Value">What to write.</param>
/// <param name="Expected">What a compare-and-set expects; null for no value.</param>
internal sealed record Operation(Origin Origin, RequestKind Kind, string Key, string Value = "", string? Expected = null)
{
    public bool IsWrite => Kind is RequestKind.Write or RequestKind.CompareAndSet;
}
