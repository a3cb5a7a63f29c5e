using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Embedding.EntityFrameworkCore.Bench;

internal sealed record Descend(long Category) : ICommand<long>;

[JsonSerializable(typeof(Descend)), JsonSerializable(typeof(long))]
internal sealed partial class Formats : JsonSerializerContext;

/// <summary>A state machine whose handler overflows the stack for a negative number.</summary>
internal sealed class Handlers : ImmutableStateMachine<long>
{
    public Handlers()
        : base(0, Formats.Default) => Handle<Descend, long>("descend", command => State += Depth(command.Category));

    public override bool IsolatesFailures => true;

    private static long Depth(long category) => category < 0 ? 1 + Depth(category) : 0;
}
