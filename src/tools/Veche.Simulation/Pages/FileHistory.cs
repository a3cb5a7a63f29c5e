using System.Buffers.Binary;
using Veche.Pages;
using Veche.Replica.Integrity;

namespace Veche.Simulation.Pages;

/// <summary>
/// Judges the transactions on a replicated file. Each writes its number to the file's start, so any content names the transaction that made it.
/// </summary>
internal sealed class FileHistory
{
    private readonly List<(int Parent, int Depth, ulong Hash)> _transactions = [(0, 0, StateDigest.InOrder([]))];
    private readonly HashSet<int> _failed = [];

    /// <summary>The transactions that any member has applied, by depth.</summary>
    private readonly List<int> _committed = [0];

    /// <summary>The depth after each entry at which a member has ended a batch.</summary>
    private readonly SortedDictionary<long, int> _depths = new() { [0] = 0 };

    /// <summary>The transactions of leaders' jobs, with their terms.</summary>
    private readonly Dictionary<int, long> _terms = [];

    public int Depth => _committed.Count - 1;

    /// <summary>Returns the transaction whose result this is.</summary>
    public int Identify(FileView view) => Identify(ContentOf(view));

    /// <summary>Runs a transaction that grows, shrinks or changes the file, beside the same on an array. Returns its number.</summary>
    public int Change(FileView view, SimulationRandom random)
    {
        byte[] content = ContentOf(view);
        int parent = Identify(content);
        if (content.Length == 0 || random.Chance(0.15))
        {
            int before = content.Length;
            Array.Resize(ref content, random.Between(sizeof(int), 8 * Page.Bytes));
            view.Length = Math.Min(before, content.Length);
            view.Write(view.Length, content.AsSpan((int)view.Length));
        }

        for (int writes = random.Below(4); writes > 0; writes--)
        {
            int start = random.Below(content.Length);
            Span<byte> run = content.AsSpan(start, Math.Min(content.Length - start, random.Pick([1, 7, 9, 30, 100, 100, 2 * Page.Bytes])));
            run.Fill((byte)random.Below(4));
            view.Write(start, run);
        }

        BinaryPrimitives.WriteInt32LittleEndian(content, _transactions.Count);
        view.Write(0, content.AsSpan(0, sizeof(int)));
        _transactions.Add((parent, _transactions[parent].Depth + 1, StateDigest.InOrder(content)));
        return _transactions.Count - 1;
    }

    public void OnlyInTerm(int transaction, long term) => _terms[transaction] = term;

    /// <param name="transaction">The last in a member's state.</param>
    /// <param name="index">Of that state.</param>
    /// <param name="minTerm">What is new in that state came in entries of at least this term.</param>
    public void Applied(int transaction, long index, long minTerm)
    {
        Commit(transaction, minTerm);
        _depths[index] = _transactions[transaction].Depth;
    }

    /// <summary>An archive has given this transaction's result for an entry.</summary>
    public void Restored(int transaction, long index) => Require(
        IsCommitted(transaction) && _transactions[transaction].Depth is var depth
            && depth >= _depths.Last(known => known.Key <= index).Value && depth <= _depths.First(known => known.Key >= index).Value,
        "an archive restores what was not so",
        transaction);

    public void Failed(int transaction)
    {
        _failed.Add(transaction);
        Require(!IsCommitted(transaction), "a transaction that failed is committed", transaction);
    }

    /// <summary>A caller that began at this depth has been told that the transaction's result is current.</summary>
    public void Confirmed(int transaction, int minDepth)
    {
        Require(IsCommitted(transaction), "a confirmed transaction is not committed", transaction);
        Require(_transactions[transaction].Depth >= minDepth, "a confirmed read is stale", transaction);
    }

    private static byte[] ContentOf(FileView view)
    {
        byte[] content = new byte[view.Length];
        view.Read(0, content);
        return content;
    }

    private static void Require(bool holds, string violation, int transaction)
    {
        if (!holds)
        {
            throw new ViolationException(violation, $"transaction {transaction}");
        }
    }

    private void Commit(int transaction, long minTerm)
    {
        if (_transactions[transaction].Depth > Depth)
        {
            Commit(_transactions[transaction].Parent, minTerm);
            _committed.Add(transaction);
            Require(_terms.GetValueOrDefault(transaction, minTerm) >= minTerm, "a job's transaction is committed under a later leader", transaction);
        }

        Require(IsCommitted(transaction), "two transactions on one parent are committed", transaction);
        Require(!_failed.Contains(transaction), "a transaction that failed is committed", transaction);
    }

    private bool IsCommitted(int transaction) => _committed.ElementAtOrDefault(_transactions[transaction].Depth) == transaction;

    private int Identify(byte[] content)
    {
        int transaction = content.Length == 0 ? 0 : BinaryPrimitives.ReadInt32LittleEndian(content);
        Require(_transactions.ElementAtOrDefault(transaction).Hash == StateDigest.InOrder(content), "a file is not the result of a transaction", transaction);
        return transaction;
    }
}
