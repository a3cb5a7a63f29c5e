using System.Text;
using Microsoft.AspNetCore.Http;

namespace Veche.Server.Http;

/// <summary>Short answers leave as one piece, as etcd's do: some clients stop reading when they have the headers, and so would lose the text.</summary>
internal static class WholeAnswer
{
    /// <summary>Writes headers and text together.</summary>
    public static async Task WriteWholeAsync(this HttpResponse response, string text, CancellationToken cancellationToken)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        response.ContentLength = bytes.Length;
        await response.Body.WriteAsync(bytes, cancellationToken).ConfigureAwait(false);
    }
}
