using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Veche.Replica;

namespace Shop;

public sealed record Restock(string Sku, int Count) : ICommand<bool>;
public sealed record Reserve(string Sku, int Count, DateTimeOffset Until) : ICommand<Hold?>;
public sealed record ReleaseExpired(DateTimeOffset Now) : ICommand<int>;

public sealed record Hold(long Id, string Sku, int Count, DateTimeOffset Until);
public sealed record Stock(ImmutableDictionary<string, long> Available, ImmutableList<Hold> Holds, long LastId)
{
    public Stock Add(string sku, int count) => this with { Available = Available.SetItem(sku, Available.GetValueOrDefault(sku) + count) };
}

/// <summary>A reservation holds stock until it expires. Times come from commands, so they are the same at every member.</summary>
public sealed class Inventory : ImmutableStateMachine<Stock>
{
    public Inventory() : base(new Stock(Available: [], Holds: [], LastId: 0), InventoryJson.Default)
    {
        Handle<Restock, bool>("restock", Apply);
        Handle<Reserve, Hold?>("reserve", Apply);
        Handle<ReleaseExpired, int>("release", Apply);
    }

    public override bool IsolatesFailures => true;

    private bool Apply(Restock restock)
    {
        State = restock.Count > 0 ? State.Add(restock.Sku, restock.Count) : State;
        return restock.Count > 0;
    }

    private Hold? Apply(Reserve reserve)
    {
        if (reserve.Count <= 0 || State.Available.GetValueOrDefault(reserve.Sku) < reserve.Count)
        {
            return null;
        }

        var hold = new Hold(State.LastId + 1, reserve.Sku, reserve.Count, reserve.Until);
        State = State.Add(hold.Sku, -hold.Count) with { Holds = State.Holds.Add(hold), LastId = hold.Id };
        return hold;
    }

    private int Apply(ReleaseExpired release)
    {
        ImmutableList<Hold> expired = State.Holds.FindAll(hold => hold.Until <= release.Now);
        foreach (Hold hold in expired)
        {
            State = State.Add(hold.Sku, hold.Count) with { Holds = State.Holds.Remove(hold) };
        }

        return expired.Count;
    }
}

[JsonSerializable(typeof(Restock)), JsonSerializable(typeof(Reserve)), JsonSerializable(typeof(ReleaseExpired))]
[JsonSerializable(typeof(Stock)), JsonSerializable(typeof(bool))]
internal sealed partial class InventoryJson : JsonSerializerContext;
