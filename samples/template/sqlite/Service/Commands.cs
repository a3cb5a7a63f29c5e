using System.Text.Json.Serialization;
using Veche.Replica;

namespace VecheApp;

// A command names the type of its result. Here that is the new order's id.
public sealed record PlaceOrder(string Number, long Cents) : ICommand<Guid>;

// Every command and every result must be listed. They are stored as JSON.
[JsonSerializable(typeof(PlaceOrder)), JsonSerializable(typeof(Guid))]
public sealed partial class ShopJson : JsonSerializerContext;
