using System.Globalization;
using System.Reflection;
using System.Text;

namespace Veche.Server.Membership;

/// <summary>What a member runs. Members tell each other in the answer to each keep-alive.</summary>
/// <param name="Etcd">The version of etcd that it reports. An operator can set it, so no feature may depend on it.</param>
/// <param name="Veche">Its own version.</param>
/// <param name="FeatureLevel">Which <see cref="SharedFeature"/>s it knows. A release that adds one raises the level by one.</param>
internal sealed record MemberVersion(string Etcd, string Veche, int FeatureLevel)
{
    private const int MaxAnswerBytes = 1 << 20;

    /// <summary>This build.</summary>
    public static MemberVersion Own { get; } = new(
        EtcdVersion.Server,
        typeof(MemberVersion).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0],
        Replica.Replica.FeatureLevel);

    /// <summary>The largest response that it has the memory to make whole; null for a witness.</summary>
    public long? MaxResponseBytes { get; init; }

    /// <summary>The leases that it has the memory for; null for a witness.</summary>
    public long? MaxLeases { get; init; }

    /// <summary>Its <see cref="SharedSettings"/>.</summary>
    public string Settings { get; init; } = string.Empty;

    /// <summary>All as words. Later releases may add more.</summary>
    public byte[] Encode() =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Etcd} {Veche} {FeatureLevel} {MaxResponseBytes} {MaxLeases} {Settings}").TrimEnd());

    /// <summary>An answer that cannot be read promises no feature.</summary>
    public static MemberVersion Decode(ReadOnlySpan<byte> answer)
    {
        string[] words = Encoding.ASCII.GetString(answer[..Math.Min(answer.Length, MaxAnswerBytes)]).Split(' ');
        string etcd = Version.TryParse(words[0], out Version? version) && version.Build >= 0 ? version.ToString(fieldCount: 3) : EtcdVersion.Server;
        return words.Length >= 3 && int.TryParse(words[2], NumberStyles.None, CultureInfo.InvariantCulture, out int level)
            ? new MemberVersion(etcd, words[1], level)
            {
                MaxResponseBytes = LimitOf(words.ElementAtOrDefault(3)),
                MaxLeases = LimitOf(words.ElementAtOrDefault(4)),
                Settings = words.Skip(5).FirstOrDefault(static word => word.Contains('=', StringComparison.Ordinal)) ?? string.Empty,
            }
            : new MemberVersion(etcd, string.Empty, 0);
    }

    private static long? LimitOf(string? word) => long.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out long bytes) && bytes > 0 ? bytes : null;
}
