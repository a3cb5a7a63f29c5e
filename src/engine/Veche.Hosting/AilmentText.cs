using Veche.Raft;

namespace Veche.Hosting;

/// <summary>A member's <see cref="Ailments"/> in words for an operator, the same in every tool.</summary>
internal static class AilmentText
{
    /// <summary>As the API names them.</summary>
    public static IEnumerable<string> Names(this Ailments ailments) => Enum.GetValues<Ailments>()
        .Where(ailment => ailment != Ailments.None && ailments.HasFlag(ailment))
        .Select(static ailment => ailment.ToString().ToLowerInvariant());

    /// <summary>Which of disk, apply and links are slow; null when none is.</summary>
    public static string? WhatIsSlow(this Ailments ailments) => WhatIsSlow(ailments.Names());

    /// <summary>The same from <see cref="Names"/>.</summary>
    public static string? WhatIsSlow(IEnumerable<string> names) =>
        string.Join(", and ", names.Select(Describe).OfType<string>()) is { Length: > 0 } text ? text : null;

    private static string? Describe(string name) => name switch
    {
        "disk" => "its disk is slow or stalled",
        "apply" => "it does not keep up with applying entries",
        "links" => "its links to the other members are slow",
        _ => null,
    };
}
