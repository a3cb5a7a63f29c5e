namespace Veche.Archive.Tests;

/// <summary>The names of objects, and the names of other things beside them.</summary>
public sealed class ArchiveNameTests
{
    private const string Folder = $"0000000000000007/{Names.First}/";
    private const string Segment = Folder + "log-0000000000000001-0000000000000009-0000000000000000-0000000003e8-000000000000000e";
    private const string Base = Folder + "base-000000000000000c-0000000000000001-0000000000000004-0000000003e8-0000000000000002-000003";

    [Fact]
    public void Names_have_the_documented_form()
    {
        (string Text, ArchiveName Name)[] all =
        [
            (Segment, Names.Segment(1, 9, writer: 14, term: 0)),
            (Base + "e", Names.State(12, 4, part: 3, writer: 2)),
            (Base + "m", Names.State(12, 4, part: 3, isLast: false, writer: 2)),
        ];
        Assert.All(all, static one => Assert.Equal(one, (one.Name.ToString(), ArchiveName.Parse(one.Text)!)));
    }

    [Theory]
    [InlineData(Segment)]
    [InlineData(Base + "e")]
    public void A_name_that_is_cut_extended_or_misspelled_is_of_something_else(string text)
    {
        Assert.Null(ArchiveName.Parse(text + "/0"));
        Assert.Null(ArchiveName.Parse(text + "-e"));
        for (int at = 0; at < text.Length; at++)
        {
            Assert.Null(ArchiveName.Parse(text[..at]));
            Assert.Null(ArchiveName.Parse(text.Remove(at, 1)));
            Assert.Null(ArchiveName.Parse(text.Insert(at, "0")));

            // Nothing reads the writer in the name of a timeline.
            bool isTimelineWriter = at >= Folder.IndexOf('-', StringComparison.Ordinal) && at < Folder.Length - 1;
            Assert.True(isTimelineWriter || ArchiveName.Parse(text.Remove(at, 1).Insert(at, "x")) is null, $"character {at}");
        }
    }

    [Fact]
    public void Numbers_that_no_log_has_are_of_something_else()
    {
        ArchiveName[] all = [Names.Segment(0, 1), Names.Segment(2, 1), Names.Segment(1, 1, term: -1), Names.State(1, revision: -1)];
        Assert.All(all, static name => Assert.Null(ArchiveName.Parse(name.ToString())));
    }
}
