using Veche.Checking.Revisions;

namespace Veche.Checking.Tests.Rules;

/// <summary>A history that begins at a later revision than the store's first.</summary>
public sealed class FirstRevisionTests
{
    [Theory]
    [InlineData(RevisionOperationKind.SerializableRead, 4, "revision-origin")]
    [InlineData(RevisionOperationKind.SerializableRead, 5, "")]
    [InlineData(RevisionOperationKind.SerializableRead, 6, "revision-origin")]
    [InlineData(RevisionOperationKind.Write, 5, "revision-unique")]
    [InlineData(RevisionOperationKind.Write, 6, "")]
    internal void A_read_sees_the_first_revision_and_a_write_makes_the_next(RevisionOperationKind kind, long revision, string broken)
    {
        var operation = new RevisionOperation { Call = 1, Return = 2, Kind = kind, Revision = revision };
        CheckReport report = RevisionChecker.Check([operation], new OneKey([new Timed(operation, "")]), firstRevision: 5);
        Assert.Equal(broken, string.Join(' ', report.Violations.Select(static violation => violation.Rule)));
    }
}
