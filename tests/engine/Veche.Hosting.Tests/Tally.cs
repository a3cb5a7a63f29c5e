using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Hosting.Tests;

internal sealed record Count(long Amount) : ICommand<long>;

[JsonSerializable(typeof(Count))]
internal sealed partial class TallyFormats : JsonSerializerContext;

/// <summary>Adds up typed commands, and answers with the total.</summary>
internal sealed class Tally : ImmutableStateMachine<long>
{
    public Tally(ResultRetention? limits = null)
        : base(0, TallyFormats.Default, limits) => Handle("count", (Count count) => State += count.Amount);
}
