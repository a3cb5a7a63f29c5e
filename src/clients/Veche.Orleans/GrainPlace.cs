using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Client;

namespace Veche.Orleans;

/// <summary>Where a grain is, as it is stored. Which grain is in the key.</summary>
internal sealed record GrainPlace(string Silo, string Activation, long MembershipVersion)
{
    public static Bytes Write(GrainAddress address) => JsonSerializer.SerializeToUtf8Bytes(
        new GrainPlace(address.SiloAddress!.ToParsableString(), address.ActivationId.ToParsableString(), address.MembershipVersion.Value),
        GrainPlaces.Default.GrainPlace);

    public static GrainAddress Read(GrainId grain, Item stored)
    {
        GrainPlace place = JsonSerializer.Deserialize(stored.Value.Memory.Span, GrainPlaces.Default.GrainPlace)
            ?? throw new JsonException($"The place of grain {grain} is null.");
        return new GrainAddress
        {
            GrainId = grain,
            SiloAddress = SiloAddress.FromParsableString(place.Silo),
            ActivationId = ActivationId.FromParsableString(place.Activation),
            MembershipVersion = new MembershipVersion(place.MembershipVersion),
        };
    }
}

/// <summary>Generated, so that nothing has to be looked up at run time.</summary>
[JsonSerializable(typeof(GrainPlace))]
internal sealed partial class GrainPlaces : JsonSerializerContext;
