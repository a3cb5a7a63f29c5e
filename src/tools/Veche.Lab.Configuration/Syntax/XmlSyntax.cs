using System.Xml;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>Flattens XML below its root. A repeated element gets a number, as in <c>shard</c> and <c>shard[1]</c>.</summary>
internal static class XmlSyntax
{
    private const int MaxDepth = 32;
    private const int MaxPathLength = 1000;

    public static List<Entry> Read(string file, string text)
    {
        List<Entry> entries = [];
        List<string> path = [];
        Dictionary<string, int> seen = [];

        // A declaration must come first, and a mounted file is padded with the lines before it.
        int skipped = text.AsSpan(0, text.Length - text.TrimStart().Length).Count('\n');
        using var reader = XmlReader.Create(new StringReader(text.TrimStart()), new XmlReaderSettings { DtdProcessing = DtdProcessing.Prohibit });
        try
        {
            while (reader.Read())
            {
                if (reader is { NodeType: XmlNodeType.Element, Depth: > 0 })
                {
                    path.RemoveRange(reader.Depth - 1, path.Count - reader.Depth + 1);
                    string own = string.Join('.', [.. path, reader.Name]);
                    int earlier = reader.Depth <= MaxDepth && own.Length <= MaxPathLength
                        ? seen[own] = seen.GetValueOrDefault(own, -1) + 1
                        : throw new LabException($"{file} is too large: XML has at most {MaxDepth} levels and {MaxPathLength} characters in a path");
                    path.Add(earlier == 0 ? reader.Name : $"{reader.Name}[{earlier}]");
                    if ((reader["from_env"] ?? reader["from_zk"] ?? reader["incl"]) is not null)
                    {
                        Add(reader.Depth, $"$({reader.Name})");
                    }
                }
                else if (reader is { NodeType: XmlNodeType.Text or XmlNodeType.CDATA, Depth: > 1 })
                {
                    Add(reader.Depth - 1, reader.Value.Trim());
                }
            }
        }
        catch (XmlException exception)
        {
            // The parser's message may quote a password.
            throw new LabException($"{file}:{exception.LineNumber + skipped}: not valid XML; check the tags, and remove a DOCTYPE");
        }

        return entries;

        void Add(int depth, string value) => entries.Add(
            new Entry(file, ((IXmlLineInfo)reader).LineNumber + skipped, Notation.Xml, path[depth - 1], value)
            {
                Section = string.Join('.', path[..(depth - 1)]),
            });
    }
}
