using Veche.Checking.Histories;
using Veche.Checking.Models;

namespace Veche.Checking.Tests.Histories;

public sealed class JepsenFormatTests
{
    private const string Call = "{:process 7, :type :invoke, :f :write, :value 5}";
    private const string Done = "{:process 7, :type :ok, :f :write, :value 5}";
    private const string JsonCall = """{"process":7,"type":"invoke","f":"write","value":5}""";
    private const string JsonDone = """{"process":7,"type":"ok"}""";
    private const string Nemesis = """{:type :info :f [:cut 1] :value [{[1] #{"a"}} #"\d" \] \" ##Inf #'a/b #object[A$B 0x1f "}"] 1/2] :process :nemesis}""";

    public static TheoryData<string, int, int> Layouts => new()
    {
        { $"{Call}\n{Done}", 1, 2 },
        { $"\uFEFF; a [comment\r\n[{Call} ; \"another\r\n\u00a0{Done}]\r\n", 2, 3 },
        { $"({Call}, #_{Call} {Done})", 1, 1 },
        { $"[#jepsen.history.Op{Call}\n{Nemesis}\n#jepsen.history.Op {Done}]", 1, 3 },
        { "{:value #_4 5 :error \"a\nb\"\n :f :write :type :invoke :process 7 :a #:b{:value 6}}\n" + Done, 1, 4 },
        { $"[{JsonCall},{JsonDone}]", 1, 1 },
        { $"[\n  {JsonCall},\n  {JsonDone}\n]", 2, 3 },
        { $"{{\n{JsonCall[1..]}\n{JsonDone}", 1, 3 },
        { ":nemesis\t:info\t:cut\t#<Net [>\n7\t:invoke\t:write\t5\n7\t:ok\t:write\t5\tslow: \"(\n  Detail: x", 2, 3 },
        { "INFO  jepsen.util - 7   :invoke :write  5\nINFO  jepsen.util - 7\u00a0:ok :write 5\nAnalysis:\n7\t:ok\t:write\t5", 1, 2 },
        { "[main] start\n{:type :ok}\nINFO\t[é] jepsen.print: 7\t:invoke\t:write\t5\r\nINFO worker 7 - jepsen.util 7\t:ok\t:write\t5", 3, 4 },
    };

    [Theory]
    [MemberData(nameof(Layouts))]
    public void Every_layout_gives_the_same_operation(string text, int callLine, int returnLine)
    {
        // The end of the buffer falls on every byte in turn.
        for (int blanks = 0; blanks < 140; blanks++)
        {
            History history = Notation.Parse(new string(' ', blanks) + text, new HistoryLimits { MaxLineBytes = 150 });
            Operation write = Assert.Single(history.Operations);
            Assert.Equal(
                (history.Symbols.Of(7), OperationKind.Write, history.Symbols.Of(5), Outcome.Ok, callLine, returnLine),
                (write.Process, write.Kind, write.Value, write.Outcome, write.CallLine, write.ReturnLine));
        }
    }

    [Fact]
    public void Damaged_input_is_read_or_refused_with_its_line()
    {
        foreach (string text in Layouts.Select(static row => row.Data.Item1))
        {
            foreach (string damaged in Enumerable.Range(0, text.Length).SelectMany(at => new[] { text[..at], text.Remove(at, 1) }))
            {
                Assert.True(Record.Exception(() => Notation.Parse(damaged)) is null or HistoryFormatException { Line: > 0 }, damaged);
            }
        }
    }

    [Theory]
    [InlineData("nil", "null")]
    [InlineData("false", "false")]
    [InlineData("+12N", "12")]
    [InlineData("-1.50M", "-1.5")]
    [InlineData("1E3", "1000")]
    [InlineData(":a/b", "\"a/b\"")]
    [InlineData("#uuid \"a-1\"", "\"a-1\"")]
    [InlineData("\"é\\\";\n\\u0041\\\\\"", "\"é\\\";\\nA\\\\\"")]
    public void Scalars_of_EDN_equal_those_of_JSON(string edn, string json)
    {
        History history = Notation.Parse(Call.Replace("5", edn, StringComparison.Ordinal));
        Assert.Equal(history.Symbols.OfJson(System.Text.Encoding.UTF8.GetBytes(json)), history.Operations[0].Value);
    }

    [Theory]
    [InlineData($"{Call}\n{{:process 7 :type :ok\n{Call}\n", "line 2: begins an event that is incomplete")]
    [InlineData("{:process 7\n:type}", "line 2: has an unexpected '}'")]
    [InlineData($"[{Call}\n", "line 2: ends without ']'")]
    [InlineData($"[{Call}]\n[{Done}]", "line 2: has text after the list")]
    [InlineData($"{Call}\n...", "line 2: has text where an event should begin")]
    [InlineData($"[{JsonCall},{JsonCall}]", "line 1: event 2 of the line: invokes")]
    [InlineData("[{\n\"a\":1,\n\"b\":nil}]", "line 3: is not one JSON object")]
    [InlineData("[\n{\"a\":", "line 2: begins an event that is incomplete")]
    [InlineData($"\nMy history\n{Call}", "line 2: is neither JSON nor EDN")]
    [InlineData("0 :invoke :read nil\n0 :ok :read", "line 2: begins an event that is incomplete")]
    [InlineData("0 :invoke :read nil\n0 :okay :read 1", "line 2: has the unknown \"type\"")]
    [InlineData("0 :invoke :read nil\n0 :ok :read [1 ...]", "line 2: has a \"value\" that is not")]
    [InlineData("0 :invoke :read nil\njepsen.core: Relative time begins now", "line 2: begins a second test")]
    [InlineData("0 :invoke :write [1 2]\n1 :invoke :read nil", "line 2: or line 1 has a [key, value] pair")]
    [InlineData("0 :invoke :read [1 nil]\n0 :ok :read [1 2 3]", "line 2: has no key")]
    [InlineData("0 :invoke :read [1 nil]\n0 :ok :read [2 2]", "line 2: completes with a different \"key\"")]
    [InlineData("0 :invoke :transfer {:to 1}", "which no model has")]
    [InlineData("0 :invoke :txn [[:w :x 1]]", "no model for transactions on registers")]
    [InlineData("0 :invoke :add 1\n1 :invoke :read nil\n1 :ok :read 1", "no model for counters")]
    public void Bad_input_is_named(string text, string said) => AssertRefused(said, text);

    [Theory]
    [InlineData("{:a ", "[", "depth of 64")]
    [InlineData("{:a ", "#_", "depth of 64")]
    [InlineData("[{\"a\":", "[", "depth of 64")]
    [InlineData("{:a ", "#a ", "limit of 1000 bytes")]
    [InlineData("{:a \"", "\n", "limit of 1000 bytes")]
    [InlineData("[{\"a\":[", "1,\n", "limit of 1000 bytes")]
    [InlineData("INFO", " a", "limit of 1000 bytes")]
    public void Limits_hold_in_every_format(string start, string repeated, string said) =>
        AssertRefused(said, start + string.Concat(Enumerable.Repeat(repeated, 2000)));

    [Theory]
    [InlineData(Verdict.Valid, HistoryModel.CasRegister, ":write [1 5]|:write [2 6]|:cas [1 [5 7]]|:read [1 nil]>:read [1 7]")]
    [InlineData(Verdict.Invalid, HistoryModel.CasRegister, ":write [1 5]|:write [2 6]|:read [1 nil]>:read [1 6]")]
    [InlineData(Verdict.Valid, HistoryModel.Set, ":add [1 5]|:read [2 nil]>:read [2 #{}]|:read [1 nil]>:read [1 #{5}]")]
    [InlineData(Verdict.Valid, HistoryModel.Set, ":add 1|:add 5|:read nil>:read [1 5]")]
    [InlineData(Verdict.Unknown, HistoryModel.Set, ":add 1")]
    [InlineData(Verdict.Valid, HistoryModel.Mutex, ":acquire [1 nil]|:acquire [2 nil]")]
    [InlineData(Verdict.Invalid, HistoryModel.Mutex, ":acquire [1 nil]|:acquire [1 nil]")]
    [InlineData(Verdict.Valid, HistoryModel.ListAppend, ":txn [1 [[:append :x 1]]]|:txn [2 [[:r :x nil]]]")]
    [InlineData(Verdict.Invalid, HistoryModel.ListAppend, ":txn [1 [[:append :x 1]]]|:txn [1 [[:r :x nil]]]")]
    internal void Pairs_are_independent_keys(Verdict verdict, HistoryModel model, string operations)
    {
        IEnumerable<string> lines = operations.Split('|').Select(static text => $"0 :invoke {text.Split('>')[0]}\n0 :ok {text.Split('>')[^1]}\n");
        Assert.Equal(verdict, Notation.Judge(Notation.Parse(string.Concat(lines)), model));
    }

    [Theory]
    [InlineData(Verdict.Valid, "[1]")]
    [InlineData(Verdict.Invalid, "[]")]
    internal void Transactions_need_neither_f_nor_process(Verdict verdict, string read) => Assert.Equal(verdict, Notation.Judge(Notation.Parse($$"""
        {:type :invoke :value [[:append :x 1]]} {:type :ok :value [[:append :x 1]]}
        {:type :invoke :f nil :value [[:r :x nil]]} {:type :ok :value [[:r :x {{read}}]]}
        """), HistoryModel.ListAppend));

    [Fact]
    public void EDN_is_in_the_order_of_the_file_whatever_its_times() => Assert.Equal(Verdict.Invalid, Notation.Judge(Notation.Parse("""
        {:process 0 :type :invoke :f :write :value 1 :time 1} {:process 0 :type :ok :time 2}
        {:process 1 :type :invoke :f :read :time 2} {:process 1 :type :ok :f :read :value nil :time 3}
        """)));

    private static void AssertRefused(string said, string text) => Assert.Contains(
        said,
        Assert.Throws<HistoryFormatException>(() => Notation.Judge(Notation.Parse(text, new HistoryLimits { MaxLineBytes = 1000 }), HistoryModel.Set)).Message,
        StringComparison.Ordinal);
}
