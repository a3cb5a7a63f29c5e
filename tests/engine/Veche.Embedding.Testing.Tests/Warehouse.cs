using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Embedding.Testing.Tests;

internal sealed record Restock(string Sku, int Count) : ICommand<int>;

internal sealed record Reserve(string Sku, int Count) : ICommand<Reservation?>;

internal sealed record ShipNext : ICommand<Reservation?>;

internal sealed record Reservation(long Id, string Sku, int Count, string? Stamp = null);

internal sealed record Saved(long LastId, long Shipped, Dictionary<string, int> Stock, Dictionary<long, Reservation> Reservations);

[JsonSerializable(typeof(Restock))]
[JsonSerializable(typeof(Reserve))]
[JsonSerializable(typeof(ShipNext))]
[JsonSerializable(typeof(Reservation))]
[JsonSerializable(typeof(int))]
internal sealed partial class WarehouseFormats : JsonSerializerContext;

/// <summary>A correct state machine that saves in hash order. Each planted bug overrides one of its members.</summary>
internal class Warehouse : TypedStateMachine
{
    private Dictionary<string, int> _stock = [];
    private Dictionary<long, Reservation> _reservations = [];
    private long _lastId;

    public Warehouse()
        : base(WarehouseFormats.Default)
    {
        Handle<Restock, int>("restock", restock => _stock[restock.Sku] = StockOf(restock.Sku) + restock.Count);
        Handle<Reserve, Reservation?>("reserve", Apply);
        Handle<ShipNext, Reservation?>("ship", Apply);
    }

    public long Shipped { get; private set; }

    public IReadOnlyDictionary<string, int> Stock => _stock;

    public List<Reservation> Reservations => [.. _reservations.Values];

    public static ICommand Generate<T>(SimulatedClient<T> client)
        where T : Warehouse => client.Random.Next(4) switch
        {
            0 => new Restock(client.Pick("apple", "pear"), client.Random.Next(1, 9)),
            1 => new ShipNext(),
            _ => new Reserve(client.Pick("apple", "pear"), client.Random.Next(1, 4)),
        };

    public int StockOf(string sku) => _stock.GetValueOrDefault(sku);

    protected virtual bool IsAvailable(Reserve reserve) => StockOf(reserve.Sku) >= reserve.Count;

    protected virtual long NextId() => ++_lastId;

    protected virtual string? Stamp() => null;

    protected virtual Reservation? Next(IEnumerable<Reservation> waiting) => waiting.MinBy(static reservation => reservation.Id);

    protected virtual Saved ToSaved() => new(_lastId, Shipped, _stock, _reservations);

    protected override void Save(Stream destination) => JsonSerializer.Serialize(destination, ToSaved());

    protected override void Load(Stream source) => Replace(JsonSerializer.Deserialize<Saved>(source)!);

    protected virtual void Replace(Saved saved) => (_lastId, Shipped, _stock, _reservations) = saved;

    private Reservation? Apply(Reserve reserve)
    {
        if (!IsAvailable(reserve))
        {
            return null;
        }

        _stock[reserve.Sku] = StockOf(reserve.Sku) - reserve.Count;
        var reservation = new Reservation(NextId(), reserve.Sku, reserve.Count, Stamp());
        return _reservations[reservation.Id] = reservation;
    }

    private Reservation? Apply(ShipNext ship)
    {
        if (Next(_reservations.Values) is not { } next)
        {
            return null;
        }

        _reservations.Remove(next.Id);
        Shipped += next.Count;
        return next;
    }
}
