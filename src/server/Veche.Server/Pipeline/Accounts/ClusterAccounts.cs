using Google.Protobuf;
using Veche.Api.Accounts;
using Veche.Hosting;
using Veche.Raft;
using Veche.Server.Membership;

namespace Veche.Server.Accounts;

/// <summary>Puts a question about clients or revisions to all members, and answers theirs.</summary>
internal sealed class ClusterAccounts(MemberContext member, MemberDirectory directory)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(1);

    private readonly RevisionClock _revisions = new();
    private long _appliedTerm;

    /// <summary>Long, because a member of an early version takes any unknown call of 9 bytes for a question about a lease.</summary>
    public static byte[] CallPrefix => [.. "accounting"u8];

    /// <summary>Called by the thread that applies, after each batch.</summary>
    public void NoteRevision()
    {
        if (!member.Standby.IsPrimary)
        {
            // A copy or a rollback may give the same numbers to other revisions.
            _revisions.Forget();
            return;
        }

        // Only a leader that has applied an entry of its own term knows that it is not catching up.
        bool isTimely = member.IsServing && member.Host.Status is var status && status.Leader == member.Identity.Self && status.Term == _appliedTerm;
        _appliedTerm = member.Store.Applied.Term;
        _revisions.Note(member.Store.CurrentRevision, member.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(), isTimely);
    }

    /// <summary>On the pool, so that counting many watches does not hold up the peer's other messages.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> call)
    {
        try
        {
            AccountingQuestion question = AccountingQuestion.Parser.ParseFrom(call.Span[CallPrefix.Length..]);
            return await Task.Run(() => Answer(question).ToByteArray()).ConfigureAwait(false);
        }
        catch (InvalidProtocolBufferException exception)
        {
            throw new RefusedException(RefusalReason.Unreachable, exception.Message);
        }
    }

    /// <summary>The members' answers, one after the other.</summary>
    public async Task<AccountingReply> AskAllAsync(AccountingQuestion question, CancellationToken cancellationToken)
    {
        var all = new AccountingReply();
        Array.ForEach(await Task.WhenAll(directory.List().Select(known => AskAsync(known, question, cancellationToken))).ConfigureAwait(false), all.MergeFrom);
        return all;
    }

    private AccountingReply Answer(AccountingQuestion question) => question switch
    {
        { Top: not null } => member.Accounts.Read(),
        { Renewers: { } asked } => new() { Renewers = { asked.Leases.Select(id => member.Accounts.Renewers.Find(id, member.Options.Name)).OfType<Renewer>() } },
        { Times: not null } => new() { Marks = { member.IsWitness ? [] : _revisions.Read() } },
        _ => throw new RefusedException(RefusalReason.Unreachable, "a question of a later version"),
    };

    private async Task<AccountingReply> AskAsync(Api.Member known, AccountingQuestion question, CancellationToken cancellationToken)
    {
        var id = new MemberId(known.ID);
        if (id == member.Identity.Self)
        {
            return Answer(question);
        }

        using Deadline limit = member.Clock.Limit(AnswerLimit, cancellationToken);
        try
        {
            byte[] call = [.. CallPrefix, .. question.ToByteArray()];
            return AccountingReply.Parser.ParseFrom((await member.Host.CallAsync(id, call, limit.Token).ConfigureAwait(false)).Span);
        }
        catch (Exception exception) when (exception is RefusedException or OutcomeUnknownException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            return new AccountingReply { Missing = { known.Name.Length > 0 ? known.Name : id.ToString() } };
        }
    }
}
