using Veche.Raft;

namespace Veche.Log.Tests;

public sealed class LogIndexTests
{
    [Fact]
    public void Matches_a_plain_list_through_appends_cuts_and_compactions()
    {
        var random = new Random(1);
        var index = new LogIndex(LogPosition.Zero);
        List<RecordLocation> plain = [];
        List<Segment> segments = [new Segment(0, null!, 0)];
        for (int step = 0, term = 1; step < 3_000; step++)
        {
            int place = random.Next(plain.Count + 1);
            switch (random.Next(20))
            {
                case 0:
                    index.KeepThrough(index.Base.Index + place);
                    plain.RemoveRange(place, plain.Count - place);
                    break;
                case 1:
                    index.Compact(index.PositionAt(index.Base.Index + place)!.Value);
                    plain.RemoveRange(0, place);
                    break;
                case 2 or 3:
                    segments.Add(new Segment(segments.Count, null!, 0));
                    break;
                case 4 or 5:
                    term++;
                    break;
                default:
                    plain.Add(new RecordLocation(segments[^1], step, random.Next(), term));
                    index.Append(plain[^1]);
                    break;
            }

            Assert.Equal(plain, plain.Select((_, i) => index[index.Base.Index + 1 + i]));
            Assert.Equal(plain.Count == 0 ? index.Base : new LogPosition(index.Base.Index + plain.Count, plain[^1].Term), index.Last);
            Assert.Equal(plain.Count == 0 ? segments.Count : plain[0].Segment.Sequence, segments.Count(index.IsFreeOf));
        }
    }
}
