using System.Globalization;

namespace Veche.Orleans;

/// <summary>What Orleans calls an etag is the revision at which a key was last written.</summary>
internal static class Etag
{
    public static string Of(long revision) => revision.ToString(CultureInfo.InvariantCulture);

    public static long Revision(string etag) => long.Parse(etag, CultureInfo.InvariantCulture);
}
