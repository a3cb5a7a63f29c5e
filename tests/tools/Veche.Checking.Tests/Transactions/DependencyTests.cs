using Veche.Checking.Histories;
using Veche.Checking.Models;
using Veche.Checking.Transactions;

namespace Veche.Checking.Tests.Transactions;

/// <summary>The complete dependencies and anomalies of small histories. Transactions are numbered from 0, and "0>1" says that 0 comes before 1.</summary>
public sealed class DependencyTests
{
    private static readonly CheckLimits Untimed = new() { Time = TimeSpan.MaxValue };

    [Theory]
    [InlineData("=ax1 =ax2 =ax3 =rx =rx1", "0>1 0>2", "0>4", "3>0 4>1 4>2")] // what no read shows comes last
    [InlineData("=ax1 =rx =rx781", "", "0>2", "1>0")] // elements without a writer are skipped
    [InlineData("=ax1 =ax2 =rx =rx172", "0>1", "1>3", "2>0")]
    [InlineData("=ay1 =ax1 =rx71", "", "1>2", "")]
    [InlineData("=ax1 =ax2 =ax3 =rx12 =rx21", "0>1 1>2", "1>3", "3>2")] // an incompatible read orders nothing
    [InlineData("?ax1 !ax2 =rx", "", "", "")]
    [InlineData("=ax1 =ax1 =rx", "", "", "")]
    [InlineData("=ax1 =rx1,rx1", "", "0>1", "")]
    public void Versions_order_their_writers_and_readers(string words, string writeWrite, string writeRead, string readWrite)
    {
        DependencyGraph graph = Graph(InTurn(words));
        Assert.Equal(
            (writeWrite, writeRead, readWrite), (Edges(graph, Dependency.WriteWrite), Edges(graph, Dependency.WriteRead), Edges(graph, Dependency.ReadWrite)));
    }

    [Theory]
    [InlineData(6, 13, false)]
    [InlineData(6, 14, true)]
    [InlineData(20, 0, true)]
    public void Each_reader_comes_before_every_unread_append_but_its_own(int appenders, int readers, bool hasNodesBetween)
    {
        int count = appenders + readers;
        DependencyGraph graph = Graph(InTurn(string.Join(' ', Enumerable.Range(0, count).Select(i => i < appenders ? $"=rx,ax{i}" : "=rx"))));
        IEnumerable<string> pairs =
            from reader in Enumerable.Range(0, count) from writer in Enumerable.Range(0, appenders) where reader != writer select $"{reader}>{writer}";
        Assert.Equal((string.Join(' ', pairs), hasNodesBetween), (Edges(graph, Dependency.ReadWrite), graph.NodeCount > count));
    }

    [Fact]
    public void A_process_orders_only_what_happened_and_only_after_what_completed() =>
        Assert.Equal("0>2 0>4", Edges(Graph(InTurn("=ax1 !ax2 ?ax3 ?ax4 =rx13")), Dependency.Process));

    [Fact]
    public void Time_orders_a_transaction_after_those_that_returned_last() =>
        Assert.Equal("0>2 1>2 2>3", Edges(Graph(Notation.Transactions("0+rx 1+rx 0=rx 1=rx 2+rx 2=rx 3+rx 3=rx")), Dependency.Realtime));

    [Theory]
    [InlineData("=ax1,ax2,ay1 =rx1", "G1b")]
    [InlineData("=ax1,ay1,ax2 =rx1", "G1b")]
    [InlineData("=ax1,rx1,ay1 =rx1", "")]
    [InlineData("=ax1,ax2 =ax1 =rx1", "")] // the element may be the second transaction's
    [InlineData("=ax1 =ax2,rx1", "internal")]
    [InlineData("=ax1 =ax2 =rx12 =rx7", "incompatible-order, garbage-read")]
    public void Single_reads_show_these_anomalies_and_no_others(string words, string anomalies)
    {
        var log = new AnomalyLog();
        _ = new ListHistory(InTurn(words), log);
        Assert.Equal(anomalies, log.Summary);
    }

    [Fact]
    public void Null_is_an_element_like_any_other() => Assert.Equal(
        "strictly serializable: 2 transactions on 1 key",
        Check(Notation.Parse("0 :invoke :append nil\n0 :ok :append nil\n0 :invoke :read nil\n0 :ok :read [nil]"), Untimed).Summary);

    [Theory]
    [InlineData("=ax1 =rx", Verdict.Unknown, "the time limit was reached")]
    [InlineData("=rx1", Verdict.Invalid, "not strictly serializable: garbage-read")]
    internal void Without_time_for_cycles_a_history_is_never_valid(string words, Verdict verdict, string summary)
    {
        HistoryVerdict result = Check(InTurn(words), new CheckLimits { Time = TimeSpan.MinValue });
        Assert.Equal((verdict, summary), (result.Verdict, result.Summary));
    }

    [Fact]
    public void Each_cycle_is_explained_step_by_step()
    {
        HistoryVerdict verdict = Check(InTurn("=ax1 =rx =ay1 =ry"), Untimed);
        Assert.Equal("not strictly serializable: G-single-process (2 times)", verdict.Summary);
        Assert.Matches("^a cycle of 2 transactions, from that of line [57] back to itself$", verdict.Violations[1].Text);
        Assert.Equal(
            [
                "G-single-process:",
                """  the transaction of line 7 (process 0: read "y" []) must come before the next: it did not see what the next appended to key "y" (rw)""",
                """  the transaction of line 5 (process 0: append "y" 1) must come before the next: the same process invoked the next after it (process)""",
                "  and the last must come before the first",
            ],
            verdict.CounterExample.TakeLast(4));
    }

    /// <summary>One process runs the transactions. Each word begins with its outcome.</summary>
    private static History InTurn(string words) => Notation.Transactions(string.Join(' ', words.Split(' ').Select(static word => $"0+{word[1..]} 0{word}")));

    private static HistoryVerdict Check(History history, CheckLimits limits) => HistoryChecker.Check(history, HistoryModel.ListAppend, limits);

    private static DependencyGraph Graph(History history) => GraphBuilder.Build(new ListHistory(history, new AnomalyLog()));

    private static string Edges(DependencyGraph graph, Dependency kind)
    {
        return string.Join(' ', Enumerable.Range(0, graph.TransactionCount).SelectMany(node => After(node, kind).Order().Select(to => $"{node}>{to}")));

        IEnumerable<int> After(int node, Dependency by) => Enumerable.Range(graph.FirstEdge(node), graph.EndOfEdges(node) - graph.FirstEdge(node))
            .Where(edge => graph.KindOf(edge) == by).Select(graph.To).SelectMany(to => to < graph.TransactionCount ? [to] : After(to, Dependency.Link));
    }
}
