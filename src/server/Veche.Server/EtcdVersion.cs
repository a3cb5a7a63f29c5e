namespace Veche.Server;

/// <summary>
/// The one table of versions. Clients choose by them what they may ask, so they say which interface is spoken, not who speaks it. Whatever depends on a
/// version asks here.
/// </summary>
internal static class EtcdVersion
{
    /// <summary>The release of etcd whose interface and behaviour this member has, and which it reports by default.</summary>
    public const string Server = "3.5.30";

    /// <summary>The layout of the data as etcd names it in its status since 3.6.</summary>
    public const string Storage = "3.5.0";

    /// <summary>What snapshot files say the cluster's version is: the lowest, so that every etcd since 3.4 takes them over, and raises it by itself.</summary>
    public const string Snapshot = "3.4.0";

    /// <summary>
    /// Whether a member may report this version: three plain numbers, as Kubernetes and other members parse them, of etcd 3.4 or a later etcd 3.
    /// </summary>
    public static bool IsReportable(string text) =>
        Version.TryParse(text, out Version? version) && version is { Major: 3, Minor: >= 4, Build: >= 0, Revision: < 0 } && version.ToString() == text;

    /// <summary>The cluster version that belongs to a member's version: 3.5.0 for 3.5.30.</summary>
    public static string ClusterOf(string server) => $"{Minor(server)}.0";

    /// <summary>The first two numbers of a version: 3.5 for 3.5.30.</summary>
    public static string Minor(string version) => string.Join('.', version.Split('.').Take(2));

    /// <summary>The lower of two versions.</summary>
    public static string Lower(string one, string other) => Version.Parse(one) <= Version.Parse(other) ? one : other;
}
