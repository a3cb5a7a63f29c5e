using Microsoft.Extensions.Time.Testing;
using Veche.Api.Replication;
using Veche.Hosting;
using Veche.Server.Standby;
using Veche.Store.Standby;

namespace Veche.Server.Tests.Standby;

/// <summary>Bounded reads and alerts rest on a standby's lag. The model is the list of all contacts with the source.</summary>
public sealed class LagModelTests
{
    [Fact]
    public void The_age_is_that_of_the_latest_contact_whose_revision_is_applied_and_a_follower_never_shows_less()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            using var source = new ScriptedCluster();
            source.Follow();
            var time = new FakeTimeProvider();
            var clock = new MemberClock(time);
            StandbyMonitor leader = new(source.Member.Store, 7, clock), follower = new(source.Member.Store, 7, clock);
            List<SourceContact> contacts = [];
            long applied = 1, atSource = 1;
            for (int step = 0; step < 30; step++)
            {
                atSource += random.Next(3);
                contacts.Add(new SourceContact(atSource, clock.NowMs, random.Next(4) == 0 ? null : clock.NowMs - 20));
                Task contacted = leader.Contacted;
                leader.Record(contacts[^1]);
                Assert.True(contacted.IsCompleted);
                for (long through = random.NextInt64(applied, atSource + 1); applied < through; applied++)
                {
                    var put = new Api.Event { Kv = new() { Key = B($"k{applied}"), CreateRevision = applied + 1, ModRevision = applied + 1, Version = 1 } };
                    source.Do(new() { Changes = new() { After = applied, Revisions = { new RevisionChange { Events = { put } } } } });
                }

                time.Advance(TimeSpan.FromMilliseconds(random.Next(10, 500)));
                follower.Record(leader.Answer().Span, askedMs: clock.NowMs - 5);

                long? AsOfMs(long behind) => contacts.Where(contact => contact.Revision <= applied + behind).Max(static contact => contact.AsOfMs);
                long silenceMs = clock.NowMs - contacts[^1].AtMs;
                long? ageMs = clock.NowMs - AsOfMs(0) + 1;
                Assert.Equal((atSource, atSource - applied, silenceMs, ageMs), Fields(leader.Status().Lag));

                // A follower counts from its question, and rounds up once more.
                Assert.Equal((atSource, atSource - applied, silenceMs + 5, ageMs + 6), Fields(follower.Status().Lag));
                Assert.Equal(AsOfMs(2) * 1_000_000, leader.AsOfNs(maxRevisionsBehind: 2));
            }

            source.Do(new() { Promote = new() { EpochId = 9, Bump = 1 } });
            Assert.Null(leader.Status().Lag);
        }
    }

    private static (long, long, long, long?) Fields(Lag lag) => (lag.SourceRevision, lag.Revisions, lag.ContactMs, lag.HasAgeMs ? lag.AgeMs : null);
}
