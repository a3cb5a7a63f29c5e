using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;
using Veche.Server.Archiving;
using Veche.Store;
using Veche.Store.Integrity;

namespace Veche.Server.Tests.Archiving;

/// <summary>A member and a verification apply the same log, which has true, false and unusable reports of each check.</summary>
public sealed class VerifiedStoreTests
{
    /// <summary>Each changes a true report, and says what it counts as: 1 for the same state, -1 for another, and 0 for nothing.</summary>
    private static readonly (Action<StateHash.Types.Report> Change, int Vote)[] Reports =
    [
        (static _ => { }, 1),
        (static report => report.Stored++, -1),
        (static report => report.Applied++, -1),
        (static report => (report.Applied, report.AppliedSince) = (report.Applied + 1, report.AppliedSince + 1), 1),
        (static report => (report.Stored, report.Format) = (report.Stored + 1, report.Format + 1), 0),
        (static report => (report.Stored, report.Index) = (report.Stored + 1, report.Index - 1), 0),
    ];

    [Fact]
    public void A_restored_state_is_doubted_at_the_first_check_where_most_reports_differ()
    {
        for (int seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            using var member = KeyValueStore.Open(new StoreOptions());
            using var verified = new VerifiedStore();
            StateHash.Types.Report own = null!;
            member.StateChecked = check =>
            {
                using StateCheck state = check;
                own = state.Compute(1, 1);
            };

            List<(long Index, int Vote)> votes = [];
            for (int check = 0; check < 3; check++)
            {
                Apply(new Command { Put = new PutRequest { Key = B($"k{check}") } });
                Apply(new Command { StateHash = new StateHash { Check = new() { MaxBytes = 1 << 20 } } });
                foreach ((Action<StateHash.Types.Report> change, int vote) in random.GetItems(Reports, random.Next(4)))
                {
                    StateHash.Types.Report report = own.Clone();
                    change(report);
                    Apply(new Command { StateHash = new StateHash { Report = report } });
                    votes.Add((own.Index, vote));
                }
            }

            Assert.Equal(
                votes.GroupBy(static one => one.Index).Where(static check => check.Sum(static one => one.Vote) < 0).Take(1)
                    .Select(static check => $"the state restored at index {check.Key} is not the one that the members had there"),
                verified.Findings());
            Assert.All(Enumerable.Range(1, (int)member.AppliedIndex), index =>
                Assert.Equal(votes.Count(one => one == (index, 1)), verified.SameBetween(index, index)));

            void Apply(Command command)
            {
                var entry = new Committed(new LogPosition(member.AppliedIndex + 1, 1), EntryKind.Command, command.ToByteArray(), WantsResult: false);
                foreach (KeyValueStore store in new[] { member, (KeyValueStore)verified.State })
                {
                    var batch = new ApplyBatch();
                    batch.Add(entry);
                    store.Apply(batch);
                }
            }
        }
    }
}
