using System.Text.RegularExpressions;
using Veche.Api;

namespace Veche.Cli.Undo;

/// <summary>Recognizes keys that say which process may act. Deleting one admits a second process, and bringing one back blocks the next.</summary>
internal static partial class LockKeys
{
    /// <summary>A leader key may have any name, so taking a key from the lease that has created it counts too.</summary>
    public static bool WouldChange(KeyValue? old, KeyValue? current) =>
        IsLock(old) || IsLock(current) || (current is { Lease: not 0 } && old?.Lease != 0 && old?.Lease != current.Lease);

    private static bool IsLock(KeyValue? kv) => kv is not null
        && (kv.Key.Span.StartsWith("/registry/leases/"u8)
            || Veche.Client.Contenders.NameOf(kv.Key, kv.Lease) is not null
            || (kv.Lease != 0 && LeaderWord().IsMatch(kv.Key.ToStringUtf8())));

    [GeneratedRegex("(?<![a-z])(leader|lock|mutex|election|master|primary)s?(?![a-z])", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex LeaderWord();
}
