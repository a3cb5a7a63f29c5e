using System.Text;

namespace Veche.Server.Http2;

/// <summary>A field as it was sent. A field in the dynamic table keeps its strings once they are made.</summary>
internal sealed class HeaderField(byte[] name, byte[] value)
{
    /// <summary>The static table (RFC 7541, appendix A).</summary>
    public static readonly HeaderField[] Static = [.. (
        ":authority|:method=GET|:method=POST|:path=/|:path=/index.html|:scheme=http|:scheme=https|:status=200|:status=204|:status=206|:status=304|"
        + ":status=400|:status=404|:status=500|accept-charset|accept-encoding=gzip, deflate|accept-language|accept-ranges|accept|"
        + "access-control-allow-origin|age|allow|authorization|cache-control|content-disposition|content-encoding|content-language|content-length|"
        + "content-location|content-range|content-type|cookie|date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-match|if-range|"
        + "if-unmodified-since|last-modified|link|location|max-forwards|proxy-authenticate|proxy-authorization|range|referer|refresh|retry-after|"
        + "server|set-cookie|strict-transport-security|transfer-encoding|user-agent|vary|via|www-authenticate")
        .Split('|')
        .Select(static entry => entry.Split('='))
        .Select(static entry => new HeaderField(Encoding.ASCII.GetBytes(entry[0]), Encoding.ASCII.GetBytes(entry.ElementAtOrDefault(1) ?? string.Empty)))];

    public byte[] Name => name;

    public byte[] Value => value;

    public bool IsPseudo => name is [(byte)':', ..];

    /// <summary>What it counts for in a table and a list (RFC 7541, 4.1).</summary>
    public int Size => name.Length + value.Length + 32;

    public string NameText => field ??= Encoding.ASCII.GetString(name);

    public string ValueText => field ??= Encoding.ASCII.GetString(value);
}
