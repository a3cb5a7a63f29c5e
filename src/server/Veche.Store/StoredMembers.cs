using Veche.Api.Commands;

namespace Veche.Store;

/// <summary>Who the members of a cluster are by what one of them has stored.</summary>
/// <param name="Members">Those that are known.</param>
/// <param name="Removed">Ids of those that were removed for good.</param>
internal sealed record StoredMembers(IReadOnlyList<MemberAttributes> Members, IReadOnlySet<ulong> Removed)
{
    /// <summary>Nothing is stored.</summary>
    public static StoredMembers None { get; } = new([], new HashSet<ulong>());

    /// <summary>Reads them from the directory of a store that nobody has open, and changes nothing there.</summary>
    /// <exception cref="IOException">The store cannot be read.</exception>
    public static StoredMembers Read(string directory)
    {
        if (StoreHome.ToRead(directory) is not { } home)
        {
            return None;
        }

        using KeyValueStore store = KeyValueStore.Open(home);
        return new StoredMembers(store.Members, store.RemovedMembers);
    }
}
