using System.Text;
using System.Text.RegularExpressions;

namespace Veche.Checking.Histories;

/// <summary>Reads Jepsen's <c>history.txt</c>, <c>jepsen.log</c> and console output: process, type, f and value in columns, among other lines.</summary>
internal static partial class JepsenLog
{
    public static void Read(HistoryInput input, LineParser parser)
    {
        int firstLine = input.Line;
        bool? hasLogger = null;
        while (input[0] != HistoryInput.End)
        {
            int line = input.Line;
            ReadOnlySpan<byte> text = input.TakeThrough("\r\n"u8);
            if (hasLogger is not null && text.IndexOf("Relative time begins now"u8) >= 0)
            {
                throw new HistoryFormatException(line, "begins a second test; check the history.edn of each test by itself");
            }

            // In Latin-1 the index of a character is that of its byte.
            Match match = Prefix().Match(Encoding.Latin1.GetString(text));
            bool isLogged = match.Groups["logger"].Success;

            // An analysis at the end of a log may quote events, without the logger's name.
            if (match.Success && (isLogged || hasLogger != true))
            {
                hasLogger = isLogged;
                if (!text[match.Length..].StartsWith(":nemesis"u8))
                {
                    parser.Add(new EdnReader(new HistoryInput(text[match.Length..].ToArray(), line)).ReadColumns(), line);
                }
            }
        }

        if (hasLogger is null)
        {
            throw new HistoryFormatException(
                firstLine,
                "is neither JSON nor EDN, and no line is an event of a Jepsen log, such as '0 :invoke :read nil'. "
                + "Remove any text before the first event, unpack a compressed file, or use the test's history.edn");
        }
    }

    // \xc2\xa0 is a no-break space.
    [GeneratedRegex(
        """
        ^ (?<logger> (?> .*? jepsen\.(util|print) ) (:|\ +-)? )? (?> [\s\xc2]* )
        (?= ([0-9]+|:nemesis) [\s\xc2]+ :\w | \S+ \t :(invoke|ok|fail|info) \t )
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Prefix();
}
