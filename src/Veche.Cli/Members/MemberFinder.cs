using System.Globalization;
using Veche.Api;
using Veche.Remote;

namespace Veche.Cli.Members;

/// <summary>Who is meant by a word: a member's name, or its id as `veche member list` shows it. A name may look like an id.</summary>
internal static class MemberFinder
{
    /// <exception cref="CommandFailedException">Nobody, or more than one.</exception>
    public static async Task<Member> FindAsync(Connection connection, string wanted, CancellationToken cancellationToken)
    {
        MemberListResponse list = await ListAsync(connection, cancellationToken).ConfigureAwait(false);
        return Find(list.Members, wanted) ?? throw new CommandFailedException(
            ulong.TryParse(wanted, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _) ? ExitCode.Refused : ExitCode.Usage,
            $"there is no member with the name or the id '{wanted}'; there are {string.Join(", ", list.Members.Select(Display))}");
    }

    public static Task<MemberListResponse> ListAsync(Connection connection, CancellationToken cancellationToken) => connection.ReadAsync(
        static (member, options) => new Cluster.ClusterClient(member).MemberListAsync(new MemberListRequest { Linearizable = true }, options),
        Need.Root,
        cancellationToken);

    /// <returns>Null for nobody.</returns>
    /// <exception cref="CommandFailedException">More than one is meant.</exception>
    public static Member? Find(IEnumerable<Member> members, string wanted)
    {
        ulong? id = ulong.TryParse(wanted, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong parsed) ? parsed : null;
        Member[] meant = [.. members.Where(member => member.ID == id || (member.Name.Length > 0 && member.Name == wanted))];
        return meant.Length <= 1 ? meant.FirstOrDefault() : throw new CommandFailedException(
            ExitCode.Usage,
            $"'{wanted}' may be {string.Join(" or ", meant.Select(member => member.ID == id ? $"the id of {Display(member)}" : $"the name of {Texts.Id(member.ID)}"))}: {Way(meant, id)}");
    }

    private static string Display(Member member) => member.Name.Length > 0 ? $"{member.Name} ({Texts.Id(member.ID)})" : Texts.Id(member.ID);

    /// <summary>Sixteen digits are an id that no short name looks like; where even that is a name, the other member has an id of its own.</summary>
    private static string Way(Member[] meant, ulong? id) =>
        $"say {string.Join(" or ", meant.Select(member => member.ID == id ? member.Name : Texts.Id(member.ID)).Where(static word => word.Length > 0))}";
}
