using Veche.Api;
using Veche.Api.Commands;
using Veche.Raft;
using Veche.Replica;

namespace Veche.Server.Membership;

/// <summary>Who the members are, as this one knows them.</summary>
internal sealed class MemberDirectory(MemberContext member)
{
    /// <summary>This member listens and does not vote, and was asked to stay so.</summary>
    public bool IsLearner => member.Host.Status.Configuration.IsLearner(member.Identity.Self) && !IsPromotedSoon(member.Identity.Self);

    /// <summary>Everything that is known of the members of the configuration in force.</summary>
    public List<Member> List()
    {
        Configuration configuration = member.Host.Status.Configuration;
        List<Member> members = [];
        foreach (MemberId id in configuration.Voters.Concat(configuration.Learners).Order())
        {
            MemberAttributes? published = member.Roster.Find(id);
            ClusterIdentity.Founder? founder = member.Identity.Members.FirstOrDefault(known => known.Id == id);

            // A founder has a name from the beginning; of others, a name says that they have started.
            var listed = new Member
            {
                ID = id.Value,
                Name = published?.Name ?? founder?.Name ?? string.Empty,
                IsLearner = configuration.IsLearner(id) && !IsPromotedSoon(id)
            };
            listed.PeerURLs.AddRange(published is { PeerUrls.Count: > 0 } ? published.PeerUrls : founder?.PeerUrls.Select(Urls.Plain) ?? []);
            listed.ClientURLs.AddRange(published?.ClientUrls ?? Enumerable.Empty<string>());
            members.Add(listed);
        }

        return members;
    }

    public static ListedMember Listed(Member known, bool isHealthy) => new(new MemberId(known.ID), known.Name, known.PeerURLs, known.IsLearner, isHealthy);

    /// <summary>As people call a member: by its name, or by its id while it has none.</summary>
    public string NameOf(MemberId id) => List().Find(known => known.ID == id.Value) is { Name.Length: > 0 } named ? named.Name : id.ToString();

    private bool IsPromotedSoon(MemberId id) => member.Roster.Find(id) is { PromoteWhenReady: true };
}
