using Veche.Checking.Histories;

namespace Veche.Checking.Tests.Histories;

/// <summary>What the members of an event mean. A bar separates lines, and an apostrophe stands for a quotation mark.</summary>
public sealed class EventTests
{
    [Theory]
    [InlineData("{:process 0 :type :invoke :f :write :key 3 :value true}", "Info Write 3=true")]
    [InlineData("0 :invoke :write 007", "Info Write null='007'")]
    [InlineData("0 :invoke :write 0", "Info Write null=0")]
    [InlineData("0 :invoke :write (3 4)", "Info Write 3=4")]
    [InlineData("0 :invoke :write :a\ufefcb\uff3f", @"Info Write null='a\uFEFCb\uFF3F'")] // each shares two bytes with a byte-order mark
    [InlineData("0 :invoke :read {:a 1}", "Info Read null=null")]
    [InlineData("0 :invoke :read []", "Info Read null=null")]
    [InlineData("0 :invoke :read [1]", "Info Read null=null")]
    [InlineData("0 :invoke :acquire [1]", "Info Acquire null=null")]
    [InlineData("0 :invoke :read 5|0 :fail :read [{:a 1}]", "Fail Read null=null")]
    [InlineData("0 :invoke :cas [1 2]|0 :ok :cas :done", "Ok CompareAndSet null=2")]
    [InlineData("0 :invoke :txn [[:read 1 nil] [:r 2 nil]]|0 :ok :txn [[:r 1 [5 6]] [:r 2 nil]]", "Ok Transaction null=null 1:[5 6] 2:[]")]
    [InlineData("0 :invoke :txn [[:append 1 2]]|0 :info :txn :timeout", "Info Transaction null=null 1:2")]
    [InlineData("{:process 0 :type :invoke :f :read :key 3 :value [4 nil]}", "Info Read 3=null")]
    [InlineData("{:process 0 :type :invoke :f :read :key 3}|{:process 0 :type :fail :key 4}", "Fail Read 3=null")]
    [InlineData("{'process':0,'type':'invoke','f':'acquire','value':{'a':[]}}", "Info Acquire null=null")]
    [InlineData("Relative time begins now|0 :invoke :add 1", "Info Add null=1")]
    [InlineData("{'process':0,'type':'invoke','f':'add','value':1}|\u00a0 \u00a0{'process':0,'type':'ok'}", "Ok Add null=1")]
    public void Events_are_read_as_one_operation(string text, string operation) => Assert.Equal(operation, Describe(text));

    [Theory]
    [InlineData("ok", "[['r',1,[5]],['append',2,6]]", "Ok Transaction null=null 1:[5] 2:6")]
    [InlineData("info", "[['timed out']]", "Info Transaction null=null 1:null 2:6")]
    [InlineData("fail", "[]", "Fail Transaction null=null 1:null 2:6")]
    public void The_members_of_an_event_may_come_in_any_order(string type, string value, string operation)
    {
        const string Call = "{'process':4,'type':'invoke','value':[['r',1,null],['append',2,6]]}";
        Assert.All(
            Orders(["'process':4", $"'type':'{type}'", "'f':'txn'", $"'value':{value}"]),
            members => Assert.Equal(operation, Describe($"{Call}|{{{members}}}")));

        static IEnumerable<string> Orders(string[] members) => members.Length == 1
            ? members
            : members.SelectMany(first => Orders([.. members.Where(other => other != first)]).Select(rest => $"{first},{rest}"));
    }

    [Theory]
    [InlineData("5")]
    [InlineData("{:a 1}")]
    [InlineData("[5]")]
    [InlineData("[[]]")]
    [InlineData("[[5 1 nil]]")]
    [InlineData("[[:w 1 nil]]")]
    [InlineData("[[:r 1]]")]
    [InlineData("[[:r 1 5]]")]
    [InlineData("[[:r [1] nil]]")]
    [InlineData("[[:append 1 [2]]]")]
    [InlineData("[[:append 1 2 3]]")]
    [InlineData("[[:append 1 2] 3]")]
    public void A_transaction_is_a_list_of_appends_and_reads(string value) => AssertRefused($"0 :invoke :txn {value}", "line 1: is a txn whose");

    [Theory]
    [InlineData("[[:r 1 nil]]")]
    [InlineData("[[:r 1 nil] [:append 2 nil] [:r 1 nil]]")]
    [InlineData("[[:r 1 nil] [:r 2 nil]]")]
    [InlineData("[[:r 1 nil] [:append 3 nil]]")]
    [InlineData("[[:r 1 nil] [:append 2 3]]")]
    public void A_transaction_completes_with_the_parts_of_its_call(string value) =>
        AssertRefused($"0 :invoke :txn [[:r 1 nil] [:append 2 nil]]|0 :ok :txn {value}", "line 2: completes a txn with different operations");

    [Theory]
    [InlineData("'5'")]
    [InlineData("true")]
    [InlineData("1e300")]
    [InlineData("9223372036854775808")]
    [InlineData("-9223372036854775809")]
    public void A_time_is_an_integer_of_64_bits(string time) =>
        AssertRefused($"{{'process':0,'type':'invoke','f':'read','time':{time}}}", "line 1: has a 'time' that is not an integer");

    [Theory]
    [InlineData("{'process':0,'type':'ok'}", "line 1: completes an operation that process 0 never invoked")]
    [InlineData("{'process':0,'type':'begin','f':'txn','value':[[1]]}", "line 1: has the unknown 'type'")]
    [InlineData("0 :invoke :cas 5", "line 1: is a cas whose")]
    [InlineData("0 :invoke :read nil|0 :ok nil 1", "line 2: is the result of a read and has no 'f'")]
    [InlineData("0 :invoke :txn []|0 :ok :read []", "line 2: completes with a different 'f'")]
    [InlineData("0 :invoke :read nil|Relative time begins now", "line 2: begins a second test")]
    [InlineData("{:process 0 :type :invoke :f :read} {:process 0|:type}", "line 2: has an unexpected")]
    public void A_refusal_names_the_line_and_the_cause(string text, string said) => AssertRefused(text, said);

    [Theory]
    [InlineData("{:process 0 :type :invoke :f :read :a ")]
    [InlineData("{'process':0,'type':'invoke','f':'read','a':")]
    public void An_event_may_nest_64_levels(string start)
    {
        Assert.Single(Parse(Nested(63)).Operations);
        Assert.Throws<HistoryFormatException>(() => Parse(Nested(64)));

        string Nested(int lists) => start + new string('[', lists) + new string(']', lists) + "}";
    }

    [Theory]
    [InlineData("{'process':0,'type':'invoke','f':'put','value':'*'}")]
    [InlineData("[{'process':0,'type':'invoke','f':'put','value':'*'}]")]
    public void An_event_may_be_several_times_as_long_as_the_first_buffer(string text)
    {
        string value = new('v', 300_000);
        History history = Parse(text.Replace("*", value, StringComparison.Ordinal));
        Assert.Equal(value, history.Symbols.TextOf(Assert.Single(history.Operations).Value));
    }

    [Theory]
    [InlineData("{:process 0 :type :invoke :f :read}", 50)]
    [InlineData("{'process':0,'type':'invoke','f':'read'}", 200)]
    public void Empty_lines_after_an_event_do_not_count_against_its_limit(string text, int lines) =>
        Assert.Single(Parse(text + new string('|', lines), new HistoryLimits { MaxLineBytes = 64 }).Operations);

    [Fact]
    public void Events_that_are_in_the_order_of_their_times_keep_it()
    {
        Operation add = Assert.Single(Parse("{'process':0,'type':'invoke','f':'add','value':1,'time':5}|{'process':0,'type':'ok','time':6}").Operations);
        Assert.Equal((0, 1), (add.Call, add.Return));
    }

    [Fact]
    public void Input_is_not_read_again_after_its_end()
    {
        // A terminal would wait for a second end of input.
        using var source = new MemoryStream([1]);
        var input = new HistoryInput(new StreamReader(source), 64);
        Assert.True(input.ReadMore());
        source.Position = 0;
        Assert.False(input.ReadMore());
        Assert.False(new HistoryInput(StreamReader.Null, 64).ReadMore());
    }

    private static History Parse(string text, HistoryLimits? limits = null) => Notation.Parse(text.Replace('|', '\n').Replace('\'', '"'), limits);

    private static void AssertRefused(string text, string said) =>
        Assert.StartsWith(said.Replace('\'', '"'), Assert.Throws<HistoryFormatException>(() => Parse(text)).Message, StringComparison.Ordinal);

    private static string Describe(string text)
    {
        History history = Parse(text);
        Operation operation = Assert.Single(history.Operations);
        string Show(int symbol) => history.Symbols.Show(symbol).Replace('"', '\'');
        IEnumerable<string> parts = operation.Parts.Select(part =>
            $" {Show(part.Key)}:{(part.Elements is null ? Show(part.Value) : $"[{string.Join(' ', part.Elements.Select(Show))}]")}");
        return $"{operation.Outcome} {operation.Kind} {Show(operation.Key)}={Show(operation.Value)}{string.Concat(parts)}";
    }
}
