namespace Aspire.Hosting.ApplicationModel;

/// <summary>A cluster of Veche. Its members are resources of their own; a reference to it gets the endpoints of all of them.</summary>
/// <param name="name">Its name, and that of the connection string.</param>
public sealed class VecheResource(string name) : Resource(name), IResourceWithConnectionString
{
    internal const string ClientEndpoint = "client";
    internal const string PeerEndpoint = "peer";

    private readonly List<IResourceWithEndpoints> _members = [];

    /// <summary>The members' processes or containers.</summary>
    public IReadOnlyList<IResourceWithEndpoints> Members => _members;

    /// <summary>The members' client URLs, separated by commas. etcd's clients accept the same format.</summary>
    public ReferenceExpression ConnectionStringExpression => Join(static (_, member) => ReferenceExpression.Create($"{member.GetEndpoint(ClientEndpoint)}"));

    /// <summary>The members in the format of <c>--initial-cluster</c>.</summary>
    internal ReferenceExpression InitialCluster =>
        Join(static (number, member) => ReferenceExpression.Create($"{NameOf(number)}={member.GetEndpoint(PeerEndpoint)}"));

    internal static string NameOf(int number) => FormattableString.Invariant($"m{number}");

    internal void Add(IResourceWithEndpoints member) => _members.Add(member);

    private ReferenceExpression Join(Func<int, IResourceWithEndpoints, ReferenceExpression> say)
    {
        var all = new ReferenceExpressionBuilder();
        for (int i = 0; i < _members.Count; i++)
        {
            all.AppendLiteral(i == 0 ? string.Empty : ",");
            all.AppendFormatted(say(i + 1, _members[i]));
        }

        return all.Build();
    }
}
