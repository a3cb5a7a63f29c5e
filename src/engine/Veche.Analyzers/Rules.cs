using System.Collections.Immutable;
using Microsoft.CodeAnalysis;

namespace Veche.Analyzers;

/// <summary>What Apply must not do, each with what to do instead.</summary>
internal static class Rules
{
    public static readonly DiagnosticDescriptor Clock = new(
        "VECHE001",
        "A clock in Apply",
        "{0} differs from member to member; put the time into the command before you propose it",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor Randomness = new(
        "VECHE002",
        "Randomness in Apply",
        "{0} gives each member something else; draw it before you propose the command, and put it into the command",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor HashCode = new(
        "VECHE003",
        "A hash code that differs between processes in Apply",
        "{0} differs from process to process; compute a hash of the bytes, such as XxHash3 of System.IO.Hashing",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor Order = new(
        "VECHE004",
        "Enumeration without an order in Apply",
        "{0} has an order that differs from member to member; use a SortedDictionary or SortedSet, or sort by something unique first",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor Threads = new(
        "VECHE005",
        "Threads and tasks in Apply",
        "{0} goes on beside Apply, and when it is done differs from member to member; compute it before you propose the command, or here and now",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor Outside = new(
        "VECHE006",
        "Input and output in Apply",
        "{0} reaches out of the state, at every member and again after a restart; do it where you propose the command, before it or after its answer",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor Culture = new(
        "VECHE007",
        "The current culture in Apply",
        "{0} uses the current culture, which differs from member to member; pass CultureInfo.InvariantCulture, or compare strings ordinally",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor TimeZone = new(
        "VECHE008",
        "The local time zone in Apply",
        "{0} uses the local time zone, which differs from member to member; compute in UTC, or put the offset into the command",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor Static = new(
        "VECHE009",
        "Static state in Apply",
        "{0} is static and is changed here, but no snapshot restores it; make it an instance field, and save it",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly DiagnosticDescriptor InPlace = new(
        "VECHE010",
        "An immutable state is changed in place",
        "{0} is changed in place, which a failed command cannot roll back and a snapshot may see half done; use immutable types, and assign a new State",
        "Determinism",
        DiagnosticSeverity.Warning,
        isEnabledByDefault: true);

    public static readonly ImmutableArray<DiagnosticDescriptor> All =
        ImmutableArray.Create(Clock, Randomness, HashCode, Order, Threads, Outside, Culture, TimeZone, Static, InPlace);
}
