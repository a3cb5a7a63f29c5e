using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Embedding.Tests;

internal sealed record Count(long Amount) : ICommand<long>;

[JsonSerializable(typeof(Count))]
internal sealed partial class TallyFormats : JsonSerializerContext;

/// <summary>Adds up typed commands, and answers with the total.</summary>
internal sealed class Tally : ImmutableStateMachine<long>
{
    public Tally()
        : base(0, TallyFormats.Default) => Handle("count", (Count count) => State += count.Amount);
}
