using System.Security.Cryptography;
using System.Text;
using Microsoft.CodeAnalysis.Text;

namespace Veche.Mutants;

/// <summary>One small bug, as text to put around pieces of a file.</summary>
/// <param name="File">Relative to the repository.</param>
/// <param name="Line">Counted from 1.</param>
/// <param name="Change">What it does, with the code that it changes.</param>
/// <param name="Member">The method or property that it is in. The compiler reports an error somewhere in there.</param>
/// <param name="Wraps">They call <see cref="Switch.Call"/>, and add no lines.</param>
internal sealed record Mutant(string File, int Line, string Change, LinePositionSpan Member, Wrap[] Wraps)
{
    public const string WrongName = "wrong name";

    /// <summary>Tells equal changes in one file apart.</summary>
    public int Occurrence { get; init; }

    /// <summary>Stays the same when lines move.</summary>
    public string Id => Digest.Of($"{File}\n{Change}\n{Occurrence}")[..10];

    public bool IsWrongName => Change.StartsWith(WrongName, StringComparison.Ordinal);

    /// <summary>True for a fifth, whatever the seed.</summary>
    public bool IsInFifth => Convert.ToInt64(Id, 16) % 5 == 0;

    /// <summary>Its place in the seed's order, from 1.</summary>
    public int Number { get; init; }
}

internal sealed record Wrap(TextSpan Span, string Before, string After);

internal static class Digest
{
    public static string Of(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}
