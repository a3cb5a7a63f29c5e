using Veche.Checking.Histories;
using Veche.Drills;
using Veche.Drills.Judging;
using static Veche.Cli.Tests.Drills.Scene;

namespace Veche.Cli.Tests.Drills;

public sealed class AnswerCheckTests
{
    private static readonly Item First = Stored("/l/2", 2), Second = Stored("/l/1", 3);
    private static readonly Call Listing = Answer("list", 0, 3, "/l/") with { Count = 2 };
    private readonly Scene _scene = new();

    private static Dictionary<string, (Call Call, string? Fault)> Answers { get; } = new()
    {
        ["read: at the last revision of the watches"] = (Answer("read", 0, 4, Second.Key), $"with nothing in place of {Second}"),
        ["read: beyond it"] = (Answer("read", 0, 5, Second.Key), null),
        ["list: the count alone"] = (Listing with { Query = new Query("/m", CountOnly: true) }, null),
        ["list: keys alone"] = (Listing with { Query = new Query("/m", Limit: 1, KeysOnly: true), Found = [Second with { Value = "" }], More = true }, null),
        ["list: without its end"] = (Listing with { Query = new Query(First.Key), Found = [Second] }, "with the count 2 in place of 1"),
        ["write: stored earlier"] = (Answer("write", 0, 3, First.Key), "as done, but no watch shows that put of /l/2"),
        ["cas: refused"] = (Answer("cas", 0, 3, First.Key) with { Expected = "x", Outcome = Outcome.Fail, Found = [First], Count = 1 }, null),
        ["delete: just after another"] = (Answer("delete", 0, 4, First.Key), null),
        ["unlock: the key stays"] = (Answer("unlock", 0, 4, Second.Key), "as done, but the key stayed"),
        ["lock: the oldest key"] = (Lock(2), null),
        ["lock: a younger key"] = (Lock(1), "while /l/2 held it"),
        ["lock: its lease has ended"] = (Lock(3), null),
    };

    public static TheoryData<string> AnswerNames => [.. Answers.Keys];

    [Theory]
    [MemberData(nameof(AnswerNames))]
    public void An_answer_is_judged_by_the_keys_at_its_revision(string name)
    {
        (Call call, string? fault) = Answers[name];
        _scene.Watch(Put(First.Key, 2), Put(Second.Key, 3), Deletion(First.Key, 4));
        _scene.Add(call, Answer("read", 0, 1));
        Assert.Equal(
            fault is null ? "" : $"m1 answered a {call.Name} of {call.Key} at revision {call.Revision} {fault}",
            Examples(AnswerCheck.WrongAnswers(_scene.Seen)));
    }

    [Theory]
    [InlineData("read", 100, 4, false, null)]
    [InlineData("read", 101, 4, false, "after m2 had shown 5")]
    [InlineData("read", 500, 4, true, null)]
    [InlineData("read", 500, 5, false, null)]
    [InlineData("renew", 500, 4, false, null)]
    [InlineData("write", 50, 5, false, "which is not its own")]
    [InlineData("write", 500, 5, false, "after m2 had shown 5")]
    [InlineData("write", 500, 6, false, null)]
    public void A_revision_is_judged_by_the_answers_before_its_request(string function, int startMs, int revision, bool mayBeStale, string? fault)
    {
        _scene.Add(Answer("write", 0, 5) with { Member = 1 }, Answer("read", 200, 5), Answer(function, startMs, revision) with { MayBeStale = mayBeStale });
        Assert.Equal(
            fault is null ? "" : $"m1 answered a {function} of /a with revision {revision}, {fault}", Examples(OrderCheck.WrongRevisions(_scene.Seen)));
    }

    private static Call Lock(int lease) => Answer("lock", 0, 3, "/l") with { Lease = lease, Value = $"/l/{lease}" };
}
