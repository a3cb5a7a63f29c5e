using System.Text;
using Microsoft.Extensions.Time.Testing;
using Veche.Log;
using Veche.Raft;
using Veche.Replica;
using Veche.Replica.Failures;
using static Veche.Hosting.Tests.HostParts;

namespace Veche.Hosting.Tests;

/// <summary>A single member whose handler throws or does not return, and whose state cannot be rolled back.</summary>
public sealed class FailureIsolationTests : IAsyncDisposable
{
    private readonly HostParts _parts = new();
    private readonly HostCluster _cluster = new(1);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _parts.DisposeAsync();
    }

    [Fact]
    public async Task A_stuck_entry_is_shown_and_never_saved_and_only_that_entry_can_be_skipped()
    {
        var disk = new MemoryDisk();
        _cluster.Configure = options => options with { IsolatesFailures = true, MemoryDisk = disk };
        var thrown = new FormatException();
        ReplicaHost Start() => _cluster.Start(1, new Adder { Applying = amount => _ = amount == 13 ? throw thrown : 0 });
        ReplicaHost host = Start();
        await _cluster.ElectAsync();
        await host.ProposeAsync(Adder.Add(1));
        long index = (await host.ProposeAsync(Adder.Add(2), new ProposalTerms())).Index + 1;
        await host.ProposeAsync(Adder.Add(13), new ProposalTerms { AwaitsResult = false });
        await UntilAsync(() => _cluster.Log.Warnings.Any(line => line.Contains($"at index {index} threw", StringComparison.Ordinal)));
        StuckEntry stuck = host.Stuck!;
        Assert.Equal((index, "$bytes", 13, thrown), (stuck.Index, stuck.Command, BitConverter.ToInt64(stuck.Content.Span), (FormatException)stuck.Exception));
        Assert.StartsWith("The state cannot be rolled back", stuck.Advice, StringComparison.Ordinal);
        host.SaveSoon();
        await UntilAsync(() => _cluster.Log.Warnings.Any(static line => line.Contains("half of a command", StringComparison.Ordinal)));

        await Assert.ThrowsAsync<InvalidOperationException>(() => host.SkipAsync(index - 1));
        await host.SkipAsync(index);
        await host.SkipAsync(index);
        await _cluster.StopAsync(1);
        host = Start();
        await _cluster.ElectAsync();
        Assert.Equal((7L, null), (await host.ProposeAsync(Adder.Add(4)), host.Stuck));
    }

    [Fact]
    public async Task A_member_that_has_applied_what_the_cluster_skips_serves_nothing()
    {
        _cluster.Configure = static options => options with { IsolatesFailures = true };
        ReplicaHost host = _cluster.Start(1);
        await _cluster.ElectAsync();
        long index = (await host.ProposeAsync(Adder.Add(1), new ProposalTerms())).Index;
        host.Append(SkipLog.EntryFor(index), host.Status.Term);
        await UntilAsync(() => host.Status.AppliedIndex > index || host.Agreement.Differs is not null);
        Assert.Contains($"has applied entry {index}", host.Agreement.Differs, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_skip_that_no_leader_commits_has_an_unknown_outcome_at_the_deadline_or_the_stop(bool stops)
    {
        FailureIsolation isolation = Isolate();
        var batch = new ApplyBatch();
        ApplyBatches.Add(batch, CommandAt(1), One, static _ => false);
        var failing = new Adder { Applying = static _ => throw new FormatException() };
        isolation.Apply(failing, [CommandAt(1)], batch, ((IStateMachine)failing).Apply);
        Task skip = isolation.SkipAsync(1, default);
        Assert.False(skip.IsCompleted);
        await (stops ? _parts.Life.TryStopAsync().AsTask() : ManualHosts.AdvanceAsync(_cluster[1], TimeSpan.FromSeconds(7)));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => skip);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_member_that_has_failed_or_doubts_its_state_does_not_vouch_for_an_entry(bool hasFailed, bool isDistrusted)
    {
        _cluster.Configure = options => options with { StateIsLost = isDistrusted };
        FailureIsolation isolation = Isolate();
        await _cluster.SettleAsync(1);
        isolation.Installed(5);
        if (hasFailed)
        {
            _parts.Life.Fail(new IOException());
        }

        long lastSequence = _cluster[1].LastSequence;
        Assert.Equal(hasFailed || isDistrusted ? FailureReport.AppliedInDoubt : new(EntryFate.Applied), Ask(isolation, 5));
        Assert.Equal(new(hasFailed ? EntryFate.Absent : EntryFate.Behind), Ask(isolation, 6));
        Assert.Equal(lastSequence, _cluster[1].LastSequence);
    }

    [Fact]
    public void A_running_command_is_shown_from_30_seconds_until_it_returns_and_a_question_does_not_abandon_it()
    {
        FailureIsolation isolation = Isolate();
        var time = (FakeTimeProvider)_cluster[1].Options.TimeProvider;
        List<string?> shown = [];
        var tally = new GuardedTally
        {
            RollsBack = true,
            Answer = index =>
            {
                // The time of the first command does not count for the second.
                isolation.Sweep();
                time.Advance(TimeSpan.FromMilliseconds(29_999));
                Assert.Null(isolation.Stuck);
                time.Advance(TimeSpan.FromMilliseconds(index == 1 ? 0 : 1));
                shown.Add(isolation.Stuck is { } stuck ? $"{stuck.Index} {stuck.Command} {Encoding.UTF8.GetString(stuck.Content.Span)}" : null);
                Assert.Equal(EntryFate.Behind, Ask(isolation, index).Fate);
                return 0;
            },
        };
        List<Entry> entries = [GuardedTally.EntryAt(1), GuardedTally.EntryAt(2), GuardedTally.EntryAt(3)];
        var batch = new ApplyBatch();
        entries[..2].ForEach(entry => ApplyBatches.Add(batch, entry, One, static _ => false));
        isolation.Apply(tally, entries, batch, ((IStateMachine)tally).Apply);
        Assert.Equal([null, """2 count {"Amount":2}"""], shown);
        Assert.Equal((2, null), (batch.Count, isolation.Stuck));
    }

    /// <summary>With the request to append a skip, and without an operator's order.</summary>
    private static FailureReport Ask(FailureIsolation isolation, long index) =>
        FailureReport.Read(isolation.Answer(Two, new MemoryStream([.. BitConverter.GetBytes(index), 1, 0])));

    private FailureIsolation Isolate() =>
        new(_cluster.Start(1), new FailureDriver(new SkipLog(), 0, 0, isReplayVerified: true), _parts.Log, _parts.Life);
}
