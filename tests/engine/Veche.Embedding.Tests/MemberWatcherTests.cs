using Microsoft.Extensions.Logging.Abstractions;
using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding.Tests;

/// <summary>Changes of leadership that the member reports together, or late.</summary>
public sealed class MemberWatcherTests
{
    private readonly MemberWatcher _watcher = new(NullLogger.Instance);

    [Fact]
    public async Task A_leader_that_is_elected_again_between_two_reports_begins_a_new_leadership()
    {
        Leadership first = await LeadAsync(2);
        Assert.Same(first, await LeadAsync(2));
        Assert.False(first.Token.IsCancellationRequested);

        Leadership second = await LeadAsync(4);
        Assert.Equal((true, 4, false), (first.Token.IsCancellationRequested, second.Term, second.Token.IsCancellationRequested));
    }

    [Fact]
    public async Task A_leader_that_steps_down_within_its_term_ends_its_leadership()
    {
        Leadership leadership = await LeadAsync(2);
        Report(Role.Follower, 2);

        Assert.True(leadership.Token.IsCancellationRequested);
        Assert.False(_watcher.Elected.IsCompleted);
    }

    [Fact]
    public async Task A_member_that_has_failed_does_not_lead_by_a_late_report()
    {
        Leadership leadership = await LeadAsync(2);
        _watcher.Failed(new IOException());
        Assert.True(leadership.Token.IsCancellationRequested);

        Report(Role.Leader, 3);
        Assert.False(_watcher.Elected.IsCompleted);
    }

    [Fact]
    public async Task Callbacks_of_the_application_do_not_run_on_the_thread_of_the_member()
    {
        var called = new TaskCompletionSource<Thread>(TaskCreationOptions.RunContinuationsAsynchronously);
        (await LeadAsync(2)).Token.Register(() => called.SetResult(Thread.CurrentThread));
        var member = new Thread(() => Report(Role.Follower, 3));
        member.Start();

        Assert.NotSame(member, await called.Task);
    }

    private Task<Leadership> LeadAsync(long term)
    {
        Report(Role.Leader, term);
        Assert.True(_watcher.Elected.IsCompleted);
        return _watcher.Elected;
    }

    private void Report(Role role, long term) => _watcher.LeadershipChanged(new MemberStatus
    {
        Role = role,
        Term = term,
        Leader = MemberId.None,
        LastIndex = 0,
        CommitIndex = 0,
        AppliedIndex = 0,
        FirstIndex = 0,
        Configuration = null!,
    });
}
