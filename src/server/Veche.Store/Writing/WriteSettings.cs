using Google.Protobuf;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Store.Mvcc;

namespace Veche.Store.Writing;

/// <summary>
/// What an operator has set for writes that come without a concern of their own: profiles by name, a profile or concern for keys with a prefix (the
/// longest that fits counts), and one for all others.
/// </summary>
internal sealed class WriteSettings
{
    private static readonly Dictionary<string, string> BuiltIn = new(StringComparer.Ordinal)
    {
        ["critical"] = "majority+applied",
        ["normal"] = "majority",
        ["disposable"] = "leader",
    };

    private readonly (ByteString Prefix, WriteConcern[] Concerns)[] _byPrefix;
    private readonly WriteConcern[] _otherwise;

    /// <summary>The key space, cut wherever a prefix begins or ends, so that all keys of a part have the same concerns.</summary>
    private readonly (KeyRange Keys, WriteConcern[] Concerns)[] _parts;

    /// <param name="profiles"><c>--veche-profile</c>: name=concern, more of them with a semicolon between.</param>
    /// <param name="prefixes"><c>--veche-prefix-profile</c>: prefix=profile or concern, likewise.</param>
    /// <param name="otherwise"><c>--veche-write-concern</c>: a profile or concern; empty for none.</param>
    /// <exception cref="FormatException">One makes no sense.</exception>
    public WriteSettings(string profiles, string prefixes, string otherwise)
    {
        Dictionary<string, WriteConcern[]> named = BuiltIn.ToDictionary(static pair => pair.Key, static pair => new[] { WriteConcern.Parse(pair.Value) });
        foreach ((string name, WriteConcern[] concerns) in Parse("veche-profile", profiles, []))
        {
            named[name] = concerns;
        }

        // The longest first, so that the first that fits is the one that counts.
        _byPrefix = [.. Parse("veche-prefix-profile", prefixes, named)
            .Select(static pair => (Prefix: ByteString.CopyFromUtf8(pair.Name), pair.Concerns))
            .OrderByDescending(static pair => pair.Prefix.Length)];
        _otherwise = otherwise.Length > 0 ? Resolve("veche-write-concern", otherwise, named) : [];

        // No byte of UTF-8 is 0xFF, so the last one can be incremented.
        ByteString[] starts = [.. _byPrefix.Select(static pair => pair.Prefix).Where(static prefix => !prefix.IsEmpty)
            .SelectMany(static prefix => new[] { prefix, ByteString.CopyFrom([.. prefix.Span[..^1], (byte)(prefix.Span[^1] + 1)]) })
            .Append(KeyRange.All.Key).Distinct().Order(Comparer<ByteString>.Create(static (left, right) => left.Span.SequenceCompareTo(right.Span)))];
        _parts = [.. starts.Select((start, i) => (KeyRange.Between(start, starts.ElementAtOrDefault(i + 1)), ForKey(start)))];
    }

    /// <summary>Nothing is set: the concern of every write is its own, or the usual.</summary>
    public bool IsEmpty => !HasPrefixes && _otherwise.Length == 0;

    public bool HasPrefixes => _byPrefix.Length > 0;

    /// <summary>The default concern, with its profile resolved. Empty when none is set.</summary>
    public string DefaultText => string.Join<WriteConcern>(',', _otherwise);

    /// <summary>The concerns by prefix, with profiles resolved, and sorted: equal settings have equal texts.</summary>
    public string PrefixText => string.Join(
        ';', _byPrefix.SelectMany(static pair => pair.Concerns.Select(concern => $"{pair.Prefix.ToStringUtf8()}={concern}")).Order(StringComparer.Ordinal));

    /// <summary>The concerns of all keys that a command names. Alarms and sessions have none: they are needed while a member is down.</summary>
    public IReadOnlyList<WriteConcern> For(Command command) => command.BodyCase switch
    {
        Command.BodyOneofCase.Put => ForKey(command.Put.Key),
        Command.BodyOneofCase.DeleteRange => ForRange(command.DeleteRange),
        Command.BodyOneofCase.Txn => ForTransaction(command.Txn),
        Command.BodyOneofCase.LeaseGrant or Command.BodyOneofCase.LeaseRevoke or Command.BodyOneofCase.Auth or Command.BodyOneofCase.Compact => _otherwise,
        _ => [],
    };

    /// <summary>The concerns of the parts of the key space that a write changes.</summary>
    public WriteConcern[] Where(Func<KeyRange, bool> changes) =>
        [.. _parts.Where(part => part.Concerns.Length > 0 && changes(part.Keys)).SelectMany(static part => part.Concerns).Distinct()];

    private WriteConcern[] ForTransaction(TxnRequest request) =>
        [.. request.Success.Concat(request.Failure).SelectMany(operation => operation.RequestCase switch
        {
            RequestOp.RequestOneofCase.RequestPut => ForKey(operation.RequestPut.Key),
            RequestOp.RequestOneofCase.RequestDeleteRange => ForRange(operation.RequestDeleteRange),
            RequestOp.RequestOneofCase.RequestTxn => ForTransaction(operation.RequestTxn),
            _ => [],
        }).Distinct()];

    private WriteConcern[] ForRange(DeleteRangeRequest request) => Where(new KeyRange(request.Key, request.RangeEnd).Overlaps);

    private WriteConcern[] ForKey(ByteString key)
    {
        foreach ((ByteString prefix, WriteConcern[] concerns) in _byPrefix)
        {
            if (key.Span.StartsWith(prefix.Span))
            {
                return concerns;
            }
        }

        return _otherwise;
    }

    /// <summary>A name that is listed twice gets both concerns.</summary>
    private static IEnumerable<(string Name, WriteConcern[] Concerns)> Parse(string flag, string list, Dictionary<string, WriteConcern[]> profiles) =>
        WriteConcern.Split(list).Where(static part => part.Length > 0).Select(part => Pair(flag, part))
            .GroupBy(static pair => pair.Name, (name, pairs) => (name, pairs.SelectMany(pair => Resolve(flag, pair.Value, profiles)).Distinct().ToArray()));

    private static (string Name, string Value) Pair(string flag, string part)
    {
        int equals = part.LastIndexOf('=');
        string example = flag == "veche-profile" ? "audit=all;cache=leader" : "/config/=critical;/cache/=disposable";
        return equals >= 0 && equals < part.Length - 1
            ? (part[..equals], part[(equals + 1)..])
            : throw new FormatException($"--{flag} has '{part}'; it should be a list such as {example}");
    }

    private static WriteConcern[] Resolve(string flag, string text, Dictionary<string, WriteConcern[]> profiles)
    {
        try
        {
            return profiles.GetValueOrDefault(text) ?? [WriteConcern.Parse(text)];
        }
        catch (FormatException exception)
        {
            throw new FormatException(
                $"--{flag}: {exception.Message}{(profiles.Count > 0 ? $"; or one of the profiles {string.Join(", ", profiles.Keys)}" : string.Empty)}");
        }
    }
}
