using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Engine;
using Veche.Store.Mvcc;
using static Veche.Store.Tests.PlainRequests;
using static Veche.Store.Tests.StoreHarness;

namespace Veche.Store.Tests;

/// <summary>An answer that is read after its write equals the one that is made while the write is applied.</summary>
public sealed class LateAnswerTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("veche-late-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1, false, 20)]
    [InlineData(2, false, 20)]
    [InlineData(3, false, 700_000)]
    [InlineData(4, true, 9000)]
    public void It_is_the_same_whatever_is_written_and_compacted_afterwards(int seed, bool isDurable, int maxValueBytes)
    {
        var random = new Random(seed);
        using StoreHarness eager = InMemory();
        using var late = new StoreHarness(KeyValueStore.Open(new StoreOptions { MaxWriteAnswerBytes = 0, DataDirectory = isDurable ? _directory : null }));
        int lateAnswers = 0;
        for (int round = 0; round < 20 + (2_000_000 / (10_000 + maxValueBytes)); round++)
        {
            List<Command> batch = [.. RandomCommands.Make(random, 3), .. Enumerable.Range(0, 3).Select(_ => new Command { Txn = Transaction(0) })];
            batch.RemoveAll(static command => command.Txn is not null && RequestValidator.Check(command.Txn, new RequestLimits()) is not null);
            batch.Add(new Command { Compact = new CompactionRequest { Revision = eager.Store.CurrentRevision + random.Next(-3, 3) } });
            foreach ((object expected, object actual) in eager.DoAll(batch).Zip(late.DoAll(batch)))
            {
                using var answer = actual as LateAnswer;
                lateAnswers += answer is null ? 0 : 1;
                Assert.Equal(expected, answer is null ? actual : Read(answer, (IMessage)expected));
            }
        }

        Assert.InRange(lateAnswers, 30, int.MaxValue);

        ByteString Key() => B($"k{random.Next(12)}");
        ByteString End() => random.Next(4) switch { 0 => B("l"), 1 => Key(), 2 => B("\0"), _ => ByteString.Empty };
        long Past() => random.Next(4) == 0 ? eager.Store.CurrentRevision - random.Next(3) : 0;
        RequestOp Operation(int depth) => random.Next(10) switch
        {
            < 4 => new() { RequestPut = new() { Key = Key(), Value = B(new string((char)random.Next(97, 100), random.Next(maxValueBytes))), PrevKv = true } },
            4 => new() { RequestDeleteRange = new() { Key = Key(), RangeEnd = End(), PrevKv = random.Next(3) > 0 } },
            5 when depth < 2 => NestedOp(Transaction(depth + 1)),
            _ => ReadOp(new RangeRequest
            {
                Key = Key(),
                RangeEnd = End(),
                Limit = random.Next(2) * random.Next(5),
                Revision = Past(),
                MinModRevision = Past(),
                MaxCreateRevision = Past(),
                KeysOnly = random.Next(5) == 0,
                CountOnly = random.Next(7) == 0,
                SortOrder = (RangeRequest.Types.SortOrder)random.Next(3),
                SortTarget = (RangeRequest.Types.SortTarget)random.Next(5),
            }),
        };
        TxnRequest Transaction(int depth) => new()
        {
            Compare = { new Compare { Key = Key(), Target = Compare.Types.CompareTarget.Version, Result = Compare.Types.CompareResult.Less, Version = 2 } },
            Success = { Enumerable.Range(0, random.Next(6)).Select(_ => Operation(depth)) },
            Failure = { Enumerable.Range(0, random.Next(6)).Select(_ => Operation(depth)) },
        };
    }

    /// <summary>Values tie often, and one is larger than a page.</summary>
    [Theory]
    [InlineData(RangeRequest.Types.SortTarget.Value, RangeRequest.Types.SortOrder.Ascend, 0)]
    [InlineData(RangeRequest.Types.SortTarget.Mod, RangeRequest.Types.SortOrder.Descend, 0)]
    [InlineData(RangeRequest.Types.SortTarget.Version, RangeRequest.Types.SortOrder.Descend, 17)]
    public void A_sorted_range_of_several_pages_has_each_key_once(RangeRequest.Types.SortTarget target, RangeRequest.Types.SortOrder order, int limit)
    {
        var random = new Random(limit);
        using StoreHarness eager = InMemory();
        using var late = new StoreHarness(KeyValueStore.Open(new StoreOptions { MaxWriteAnswerBytes = 0 }));
        List<Command> commands = [.. Enumerable.Range(0, 24).Select(i => new Command
        {
            Put = new PutRequest { Key = B($"k{i * 7 % 20}"), Value = B(new string((char)random.Next(97, 100), i == 9 ? 2_200_000 : 300_000)) },
        })];
        RequestOp read = ReadOp(new RangeRequest { Key = B("k"), RangeEnd = B("l"), SortTarget = target, SortOrder = order, Limit = limit });
        commands.Add(new Command { Txn = new TxnRequest { Success = { new RequestOp { RequestPut = new() { Key = B("a") } }, read } } });
        var expected = (IMessage)eager.DoAll(commands)[^1];
        using LateAnswer answer = Assert.IsType<LateAnswer>(late.DoAll(commands)[^1]);
        Assert.True(expected.Equals(answer.ReadWhole<TxnResponse>()));
    }

    [Fact]
    public void Only_the_beginning_of_a_value_is_held_between_two_pages()
    {
        using var engine = new MemoryEngine();
        using IEngineView view = engine.OpenView();
        var request = new RangeRequest { SortTarget = RangeRequest.Types.SortTarget.Value };
        var page = new SortedRange(request, new CommittedKeyValues(view, 0, 0, new KeyCounts(0)), new AnswerBudget(150_000)) { IsPage = true };
        foreach (char letter in "ab")
        {
            byte[] record = new KeyValue { Key = B($"{letter}"), Value = B(new string(letter, 100_000)) }.ToByteArray();
            page.Add(record, new KeyValueFields(record));
        }

        SortedRange.Candidate last = Assert.NotNull(page.LastBeforeMore);
        Assert.Equal(("a", 64, false), (last.Key.ToStringUtf8(), last.Value.Length, last.IsWhole));
    }

    /// <summary>The first keys in the answer's order are the last that a walk meets.</summary>
    [Fact]
    public void A_sorted_range_with_more_keys_than_a_page_can_count_is_in_order()
    {
        const int Keys = (RangePages.MaxPageBytes / AnswerBudget.OverheadBytes) + 10;
        using var late = new StoreHarness(KeyValueStore.Open(new StoreOptions { MaxWriteAnswerBytes = 0 }));
        string[] keys = [.. Enumerable.Range(0, Keys).Select(static i => $"k{i:d6}")];
        late.DoAll([.. keys.Chunk(100).Select(static some => new Command { Txn = Then(some.Select(static key => PutOp(key, 0))) })]);
        RequestOp read = ReadOp(new RangeRequest { Key = B("k"), RangeEnd = B("l"), SortOrder = RangeRequest.Types.SortOrder.Descend });
        using LateAnswer answer = Assert.IsType<LateAnswer>(late.Do(new Command { Txn = Then([PutOp("a", 0), read]) }));
        Assert.Equal(keys.Reverse(), answer.ReadWhole<TxnResponse>().Responses[1].ResponseRange.Kvs.Select(static found => found.Key.ToStringUtf8()));
    }

    [Theory]
    [InlineData(20_000)]
    [InlineData(200_000)]
    public void The_first_attempt_in_a_session_gets_it_too(int valueBytes)
    {
        using var store = new StoreHarness(KeyValueStore.Open(new StoreOptions { MaxWriteAnswerBytes = 0 }));
        ByteString value = B(new string('v', valueBytes));
        store.Do(new Command { Put = new PutRequest { Key = B("k"), Value = value } });
        store.Do(new Command { Session = new SessionCommand { Open = new() { Id = 7 } } });
        var deletion = new Command { DeleteRange = new DeleteRangeRequest { Key = B("k"), PrevKv = true }, SessionId = 7, SessionSequence = 1 };
        using LateAnswer answer = Assert.IsType<LateAnswer>(store.Do(deletion));
        Assert.Equal(value, Assert.Single(answer.ReadWhole<DeleteRangeResponse>().PrevKvs).Value);
    }

    private static IMessage Read(LateAnswer answer, IMessage like)
    {
        long length = answer.Measure();
        byte[] bytes = AnswerMessageTests.Write(answer, 1000);
        Assert.Equal(length, bytes.Length);
        return like.Descriptor.Parser.ParseFrom(bytes);
    }
}
