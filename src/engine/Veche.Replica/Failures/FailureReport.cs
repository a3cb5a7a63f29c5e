using System.Text;

namespace Veche.Replica.Failures;

/// <summary>What became of an entry at one member. The numbers are on the wire.</summary>
internal enum EntryFate : byte
{
    /// <summary>It is not connected, has stopped, or has long been stuck at an earlier entry.</summary>
    Absent = 0,

    /// <summary>It has not come to the entry, or has not answered in time.</summary>
    Behind = 1,

    Threw = 2,

    /// <summary>Its state is beyond the entry, and it knows of no skip.</summary>
    Applied = 3,

    /// <summary>Its log has a skip.</summary>
    Skipping = 4,

    /// <summary>It refuses the question, so it would ignore a skip too.</summary>
    DoesNotIsolate = 5,
}

/// <summary>A member's answer about an entry: the fate (1 byte), then the type of the exception in UTF-8.</summary>
internal sealed record FailureReport(EntryFate Fate, string Thrown = "")
{
    /// <summary>From a member whose own state is in doubt, so that it gives it to no other.</summary>
    public static FailureReport AppliedInDoubt { get; } = new(EntryFate.Applied, "in doubt");

    public static FailureReport Read(ReadOnlySpan<byte> bytes) =>
        bytes.IsEmpty ? new(EntryFate.DoesNotIsolate) : new((EntryFate)bytes[0], Encoding.UTF8.GetString(bytes[1..]));

    public byte[] ToBytes() => [(byte)Fate, .. Encoding.UTF8.GetBytes(Thrown)];
}
