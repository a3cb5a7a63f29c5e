using Veche.Yaml;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Veche.Lab.Configuration.Syntax;

/// <summary>Flattens YAML and JSON. It reads the parser's events, because the library's own tree has no limits and refuses a repeated key.</summary>
internal sealed class YamlSyntax(string file, string text)
{
    private const int MaxDepth = 32;
    private const int MaxNodes = 100_000;
    private const int MaxPathLength = 1000;

    private readonly Parser _parser = new(new StringReader(text));
    private readonly Dictionary<AnchorName, Node> _anchors = [];
    private int _nodes;

    /// <summary>The entries of each document.</summary>
    public List<Entry[]> Read()
    {
        List<Entry[]> documents = [];
        try
        {
            _parser.Consume<StreamStart>();
            while (_parser.TryConsume<DocumentStart>(out _))
            {
                documents.Add([.. Flatten(ReadNode(0), string.Empty)]);
                _parser.Consume<DocumentEnd>();
            }
        }
        catch (Exception exception) when (exception is YamlException or InvalidOperationException)
        {
            // The parser's message may quote a password.
            long line = (exception as YamlException)?.Start.Line ?? _parser.Current?.End.Line ?? 1;
            throw new LabException(
                $"{file}:{line}: not valid YAML or JSON; {InvisibleText.InvisibleTrouble(text, line + 2) ?? "check the indentation, quotes and brackets"}");
        }

        return documents;
    }

    private Node ReadNode(int depth)
    {
        if (_parser.TryConsume<AnchorAlias>(out AnchorAlias? alias))
        {
            return _anchors.GetValueOrDefault(alias.Value)
                ?? throw new LabException($"{file}:{alias.Start.Line}: an alias has no anchor; quote a value that begins with *");
        }

        NodeEvent start = depth <= MaxDepth ? _parser.Consume<NodeEvent>() : throw TooLarge();
        string? value = start is Scalar scalar and not { Style: ScalarStyle.Plain, Value: "" or "~" or "null" or "Null" or "NULL" } ? scalar.Value : null;
        var node = new Node((int)start.Start.Line, value, []);
        while (start is SequenceStart && !_parser.TryConsume<SequenceEnd>(out _))
        {
            node.Children.Add($"[{node.Children.Count}]", ReadNode(depth + 1));
        }

        while (start is MappingStart && !_parser.TryConsume<MappingEnd>(out _))
        {
            Add(node, ReadNode(depth + 1), ReadNode(depth + 1));
        }

        return start.Anchor.IsEmpty ? node : _anchors[start.Anchor] = node;
    }

    private void Add(Node mapping, Node key, Node value)
    {
        if (InvisibleText.IsWithNoBreakSpace(key.Value))
        {
            throw new LabException($"{file}: {InvisibleText.HasNoBreakSpace(key.Line)}");
        }

        if (key.Value != "<<")
        {
            mapping.Children[key.Value ?? string.Empty] = value;
            return;
        }

        Node[] merged = value.Children.ContainsKey("[0]") ? [.. value.Children.Values] : [value];
        foreach ((string name, Node child) in merged.SelectMany(static source => source.Children))
        {
            mapping.Children.TryAdd(name, ++_nodes <= MaxNodes ? child : throw TooLarge());
        }
    }

    private IEnumerable<Entry> Flatten(Node node, string section, int depth = 0) => node.Children.SelectMany(child =>
    {
        var entry = new Entry(file, child.Value.Line, Notation.Yaml, child.Key, child.Value.Value?.Trim() ?? string.Empty) { Section = section };

        // An alias repeats a long value at no cost to the file.
        _nodes += 1 + (entry.Value.Length / 100);
        return _nodes > MaxNodes || depth > MaxDepth || entry.Path.Length > MaxPathLength ? throw TooLarge()
            : child.Value.Value is null ? Flatten(child.Value, entry.Path, depth + 1)
            : [entry];
    });

    private LabException TooLarge() =>
        new($"{file} is too large: with its aliases, YAML has at most {MaxNodes} values, {MaxDepth} levels and {MaxPathLength} characters in a path");

    private sealed record Node(int Line, string? Value, OrderedDictionary<string, Node> Children);
}
