using System.Globalization;
using System.Text;
using Veche.Lab.Configuration.Syntax;

namespace Veche.Cli.Tests.Lab;

/// <summary>Generated settings are written in the many ways that their programs accept. Each reader must find those, on their lines, and no others.</summary>
public sealed class SyntaxModelTests : IDisposable
{
    private readonly Configurations _files = new();
    private readonly List<string> _lines = [];
    private readonly List<(string Path, string Value, int Line)> _settings = [];
    private Random _random = null!;

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("server.properties")]
    [InlineData("etcd.env")]
    [InlineData("postgresql.conf")]
    [InlineData("redis.conf")]
    [InlineData("mongod.yaml")]
    [InlineData("replica-set.js")]
    [InlineData("config.xml")]
    public void A_reader_finds_what_was_written(string name)
    {
        (Action write, Notation notation) = name switch
        {
            "server.properties" => (WriteProperties, Notation.Property),
            "etcd.env" => (WriteVariables, Notation.Property),
            "postgresql.conf" => (WriteParameters, Notation.Postgres),
            "redis.conf" => (WriteDirectives, Notation.Directive),
            "mongod.yaml" => (() => WriteYaml(string.Empty, string.Empty), Notation.Property),
            "replica-set.js" => (WriteShellCall, Notation.Property),
            _ => ((Action)WriteXmlFile, Notation.Property),
        };
        for (int seed = 0; seed < 60; seed++)
        {
            _random = new Random(seed);
            _lines.Clear();
            _settings.Clear();
            write();
            string text = string.Join(Pick("\n", "\r\n"), _lines) + Pick(string.Empty, "\n");
            string path = _files.Write($"{name}>{text}", Pick(new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode))[0];
            var files = new SourceFiles();
            Document read = Assert.Single(new Source(path, files.Read(path)).Read(notation, files));
            List<(string Path, string Value, int Line)> found = [.. read.Entries.Select(static entry => (entry.Path, entry.Value, entry.Line))];
            Assert.True(
                found.SequenceEqual(_settings),
                $"seed {seed}:\n{text}\nhas {string.Join(' ', _settings.Except(found))}, not {string.Join(' ', found.Except(_settings))}");
        }
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private string Space() => Pick(string.Empty, string.Empty, " ", "  ", "\t");

    private string Word() => Pick("acks", "all", "quorum", "on", "3", "10s", "sync", "m1") + _lines.Count.ToString(CultureInfo.InvariantCulture);

    private string Name(char between) => $"{Pick("min", "log", "wal")}{between}{Word()}";

    /// <summary>Notes a setting that begins on the next line.</summary>
    private void Expect(string path, string value) => _settings.Add((path, value, _lines.Count + 1));

    private void Repeat(Action write, params string[] noise)
    {
        for (int count = _random.Next(1, 6); count > 0; count--)
        {
            _lines.AddRange(_random.Next(3) == 0 ? [Pick([string.Empty, .. noise])] : []);
            write();
        }
    }

    /// <summary>As java.util.Properties reads them. A comment is never continued.</summary>
    private void WriteProperties() => Repeat(
        () =>
        {
            (string name, string first, string second) = (Name('.'), Word(), Word());
            (string written, string value) = Pick(
                (first, first), ($"{first} # {second}", $"{first} # {second}"), ($"{first}=b:c", $"{first}=b:c"), ($"a\\:{first}\\\\", $"a:{first}\\"),
                ($"\\u0061{first}", $"a{first}"), ($"a\\t{first}", $"a\t{first}"), ($"{first},\\\n   {second}", $"{first},{second}"),
                (string.Empty, string.Empty));
            Expect(name, value);
            _lines.AddRange($"{Space()}{name}{Space()}{Pick("=", "=", ":", " ")}{Space()}{written}{Space()}".Split('\n'));
        },
        "# acks=0",
        "  ! acks=0",
        "#acks=0\\");

    private void WriteVariables() => Repeat(
        () =>
        {
            (string name, string word) = ("ETCD_" + Name('_').ToUpperInvariant(), Word());
            (string written, string value) = Pick(
                (word, word), ($"{word} # no", word), ($"\"{word} # a\"", $"{word} # a"), ($"'{word}=\"b\"'", $"{word}=\"b\""));
            Expect(name, value);
            _lines.Add(_random.Next(4) == 0 && written == word
                ? $"Environment=\"{name}={word}\""
                : $"{Space()}{Pick(string.Empty, "export ")}{name}={written}");
        },
        "#ETCD_NAME=other");

    private void WriteParameters() => Repeat(
        () =>
        {
            (string name, string word) = (Name('_'), Word());
            (string written, string value) = Pick(
                (word, word), ($"'{word}'", word), ($"'ANY 1 (\"{word}\", b) # c'", $"ANY 1 (\"{word}\", b) # c"), ("''", string.Empty));
            Expect(name, value);
            _lines.Add($"{Space()}{Pick(name, name.ToUpperInvariant())}{Space()}{Pick("=", " ")}{Space()}{written}{Space()}{Pick(string.Empty, "# it's off")}");
        },
        "#fsync = off",
        "\t# fsync = 'off");

    private void WriteDirectives() => Repeat(
        () =>
        {
            (string name, string[] words) = (Name('-'), [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => Word())]);
            Expect(name, string.Join(' ', words));
            _lines.Add(Space() + Pick(name, name.ToUpperInvariant())
                + string.Concat(words.Select(word => $" {Space()}{Pick(word, $"\"{word}\"", $"'{word}'")}")));
        },
        "# appendonly no");

    private void WriteYaml(string section, string indent) => Repeat(
        () =>
        {
            (string name, string word) = (Name('-'), Word());
            string key = $"{indent}{Pick(name, $"\"{name}\"")}:";
            switch (_random.Next(indent.Length < 6 ? 7 : 6))
            {
                case 0:
                    Expect($"{section}{name}[0]", word);
                    Expect($"{section}{name}[1].a", "b");
                    _lines.Add($"{key} [{word}, {{a: b}}]");
                    break;
                case 1:
                    _lines.Add(key);
                    Expect($"{section}{name}[0]", word);
                    _lines.Add($"{indent}- {word}");
                    break;
                case 2:
                    // A key of the mapping itself wins over a merged one, and a null sets nothing.
                    Expect($"{section}{name}.a.x", "1");
                    Expect($"{section}{name}.a.y", "2");
                    Expect($"{section}{name}.b.y", word);
                    Expect($"{section}{name}.b.x", "1");
                    _lines.Add($"{key} {{a: &{word} {{x: 1, y: 2}}, b: {{y: {word}, <<: *{word}}}, c: {Pick("~", "null")}}}");
                    break;
                case 6:
                    _lines.Add(key);
                    WriteYaml($"{section}{name}.", indent + Pick("  ", "    "));
                    break;
                default:
                    (string written, string value) = Pick((word, word), ($"'{word} # a'", $"{word} # a"), ("\"null\"", "null"));
                    Expect(section + name, value);
                    _lines.Add($"{key} {written}{Pick(string.Empty, " # other: 1")}");
                    break;
            }
        },
        "# journal: false");

    /// <summary>As mongosh prints and takes it, and as Extended JSON.</summary>
    private void WriteShellCall()
    {
        _lines.AddRange(Pick<string[]>(["{"], ["// { a: 1 }", "rs.initiate({"], ["/* a", "{ */ config = {"]));
        Repeat(
            () =>
            {
                (string name, string number) = (Name('_'), _random.Next(100).ToString(CultureInfo.InvariantCulture));
                (string written, string value) = Pick(
                    (number, number), ($"Long('{number}')", number), ($"NumberInt({number})", number), ($"{{\"$numberLong\": \"{number}\"}}", number),
                    ("'a://b}'", "a://b}"), ("\"{ /* # \\\" \"", "{ /* # \""));
                Expect(name, value);
                _lines.Add($"{Space()}{Pick(name, $"\"{name}\"", $"'{name}'")}{Space()}:{Space()}{written},{Pick(string.Empty, " // w: 1 }", " /* } */")}");
            },
            "// votes: 0,");
        _lines.Add(Pick("}", "});"));
    }

    private void WriteXmlFile()
    {
        _lines.AddRange(Pick<string[]>([], [string.Empty], ["<?xml version=\"1.0\"?>"]));
        _lines.Add("<clickhouse>");
        WriteXml(string.Empty);
        _lines.Add("</clickhouse>");
    }

    private void WriteXml(string section)
    {
        Dictionary<string, int> seen = [];
        Repeat(
            () =>
            {
                (string name, string word) = (Pick("shard", "replica", "quorum"), Word());
                seen[name] = seen.GetValueOrDefault(name) + 1;
                string path = section + name + (seen[name] == 1 ? string.Empty : $"[{seen[name] - 1}]");
                if (section.Length < 12 && _random.Next(3) == 0)
                {
                    _lines.Add($"<{name}>");
                    WriteXml(path + ".");
                    _lines.Add($"</{name}>");
                    return;
                }

                (string written, string value) = Pick(
                    ($">{Space()}{word}{Space()}</{name}>", word), ($"><![CDATA[<{word}]]></{name}>", $"<{word}"), ($">{word}&amp;</{name}>", $"{word}&"),
                    ($" {Pick("from_env", "from_zk", "incl")}=\"a\"/>", $"$({name})"));
                Expect(path, value);
                _lines.Add($"{Space()}<{name}{written}");
            },
            "<!-- <quorum>0</quorum> -->");
    }
}
