using System.Buffers.Binary;
using Veche.Api.Commands;
using Veche.Store.Engine;
using Veche.Store.Mvcc;

namespace Veche.Store;

/// <summary>What is known of the members, and who was removed.</summary>
internal sealed partial class KeyValueStore
{
    private volatile IReadOnlyList<MemberAttributes> _memberList = [];
    private volatile IReadOnlySet<ulong> _removedMembers = new HashSet<ulong>();

    /// <summary>What is known of the members' names and addresses, in order of id.</summary>
    public IReadOnlyList<MemberAttributes> Members => _memberList;

    /// <summary>Ids of the members that were removed; none of them is ever used again.</summary>
    public IReadOnlySet<ulong> RemovedMembers => _removedMembers;

    private void LoadMembers()
    {
        List<MemberAttributes> members = [];
        using IEngineView view = _engine.OpenView();
        using IEngineIterator iterator = view.OpenIterator();
        for (iterator.Seek([KeyLayout.Member]); iterator.IsValid && iterator.Key[0] == KeyLayout.Member; iterator.Next())
        {
            members.Add(MemberAttributes.Parser.ParseFrom(iterator.Value));
        }

        _memberList = members;
        HashSet<ulong> removed = [];
        for (iterator.Seek([KeyLayout.Removed]); iterator.IsValid && iterator.Key[0] == KeyLayout.Removed; iterator.Next())
        {
            removed.Add(BinaryPrimitives.ReadUInt64BigEndian(iterator.Key[1..]));
        }

        _removedMembers = removed;
    }
}
