using Google.Protobuf;

namespace Veche.Proxy.Watching;

/// <summary>What a watch at the cluster tells. Watchers that want the same can share one.</summary>
/// <param name="Key">With the namespace before it.</param>
/// <param name="RangeEnd">The same.</param>
/// <param name="WithPrevious">Each event with the value before it, which costs the member a read.</param>
/// <param name="RequiresLeader">It ends when there is no leader.</param>
internal sealed record FeedKey(ByteString Key, ByteString RangeEnd, bool WithPrevious, bool RequiresLeader);
