using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Veche.Client;

/// <summary>Serializes values of one type.</summary>
public interface IValueCodec<T>
{
    /// <summary>Serializes a value.</summary>
    Bytes Encode(T value);

    /// <summary>Deserializes a value.</summary>
    T Decode(Bytes bytes);
}

/// <summary>Serializes values as JSON.</summary>
/// <param name="type">The type's metadata from the JSON source generator.</param>
public sealed class JsonCodec<T>(JsonTypeInfo<T> type) : IValueCodec<T>
{
    /// <inheritdoc/>
    public Bytes Encode(T value) => JsonSerializer.SerializeToUtf8Bytes(value, type);

    /// <inheritdoc/>
    /// <exception cref="JsonException">The bytes are not valid JSON for the type.</exception>
    public T Decode(Bytes bytes) => JsonSerializer.Deserialize(bytes.Memory.Span, type) ?? throw new JsonException("The value is null.");
}

/// <summary>A value and the revision it was written at.</summary>
/// <param name="Value">The value.</param>
/// <param name="Revision">Its mod revision, for <see cref="TypedKeys{T}.TryReplaceAsync"/>.</param>
public sealed record Versioned<T>(T Value, long Revision);

/// <summary>Values of one type under a prefix.</summary>
public sealed class TypedKeys<T>
{
    private readonly IVecheClient _client;
    private readonly string _prefix;
    private readonly IValueCodec<T> _codec;

    /// <summary>Values under a prefix.</summary>
    /// <param name="client">The client.</param>
    /// <param name="prefix">Prepended to every name.</param>
    /// <param name="codec">Serializes the values, such as <see cref="JsonCodec{T}"/>.</param>
    public TypedKeys(IVecheClient client, string prefix, IValueCodec<T> codec)
    {
        _client = client;
        _prefix = prefix;
        _codec = codec;
    }

    /// <summary>Reads a value.</summary>
    /// <returns>Null when the key does not exist.</returns>
    public async Task<Versioned<T>?> GetAsync(string name, CallSettings? settings = null, CancellationToken cancellationToken = default) =>
        await _client.GetAsync(_prefix + name, settings, cancellationToken).ConfigureAwait(false) is { } item
            ? new Versioned<T>(_codec.Decode(item.Value), item.ModRevision)
            : null;

    /// <summary>Writes a value.</summary>
    public Task<PutResult> PutAsync(
        string name, T value, VecheLease? lease = null, CallSettings? settings = null, CancellationToken cancellationToken = default) =>
            _client.PutAsync(_prefix + name, _codec.Encode(value), lease, wantsPrevious: false, settings, cancellationToken);

    /// <summary>Compare-and-swap: writes a value if its key has not changed since a revision.</summary>
    /// <param name="name">The key, without the prefix.</param>
    /// <param name="value">The new value.</param>
    /// <param name="revision">The mod revision that was read; 0 if the key did not exist.</param>
    /// <param name="settings">Settings of this call; null for the client's defaults.</param>
    /// <param name="cancellationToken">Cancels the wait, not the write.</param>
    /// <returns>False when it has changed; nothing is written then.</returns>
    public async Task<bool> TryReplaceAsync(
        string name, T value, long revision, CallSettings? settings = null, CancellationToken cancellationToken = default) =>
            (await _client.CommitAsync(
                new Transaction().When(Condition.ModifiedAt(_prefix + name, revision)).Then(Operation.Put(_prefix + name, _codec.Encode(value))),
                settings,
                cancellationToken).ConfigureAwait(false)).Succeeded;

    /// <summary>Reads all values under the prefix.</summary>
    public async Task<IReadOnlyDictionary<string, Versioned<T>>> GetAllAsync(CallSettings? settings = null, CancellationToken cancellationToken = default) =>
        (await _client.RangeAsync(KeyRange.Prefix(_prefix), null, settings, cancellationToken).ConfigureAwait(false)).Items
            .ToDictionary(
                item => item.Key.ToString()[_prefix.Length..], item => new Versioned<T>(_codec.Decode(item.Value), item.ModRevision), StringComparer.Ordinal);
}
