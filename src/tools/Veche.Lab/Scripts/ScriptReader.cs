using System.Globalization;
using Veche.Lab.Clients;

namespace Veche.Lab.Scripts;

/// <summary>Reads a script that a person wrote: a step a line, each with the moment at which it comes.</summary>
internal static class ScriptReader
{
    private const string Steps = "clients, cut, heal, kill, power-off, lose-disk, start, pause, resume, slow-link, slow-disk, shift-clock, write, change, read";

    /// <summary>What a compare-and-set expects where there must be no value yet.</summary>
    private const string Nothing = "nothing";

    /// <summary>Quicker clients would only fill the network with each other.</summary>
    private const long LeastPaceNs = 5_000_000;

    /// <summary>Checking a history takes time that grows faster than its length.</summary>
    private const int MaxRequests = 10_000;

    private const string Moments = "at TIME, after TIME, then, when N writes, when acknowledged, when leader, when new leader";

    /// <summary>Reads one.</summary>
    /// <param name="name">What to call it.</param>
    /// <param name="text">Its lines.</param>
    /// <param name="processes">Names of the system's processes, which steps may name.</param>
    /// <param name="servers">How many servers there are.</param>
    /// <exception cref="LabException">A line cannot be understood; the message has its number and what was expected.</exception>
    public static Script Read(string name, string text, IReadOnlyList<string> processes, int servers)
    {
        Script script = ReadAny(name, text, processes, servers);
        return script.Steps.Count > 0 ? script : throw new LabException($"{name} has no steps; a line is such as 'at 10s kill leader'");
    }

    /// <summary>Reads one that has no file. The command that repeats its run has these lines.</summary>
    /// <exception cref="LabException">A line cannot be understood.</exception>
    public static Script ReadSteps(IReadOnlyList<string> lines, IReadOnlyList<string> processes, int servers) =>
        Read("the script", string.Join('\n', lines), processes, servers) with { Inline = lines };

    /// <summary>The same, but a script without steps will do.</summary>
    internal static Script ReadAny(string name, string text, IReadOnlyList<string> processes, int servers)
    {
        var script = new Script { Name = name };
        List<(Moment, Step)> steps = [];
        List<(int, string)> lines = [];
        (int number, int requests, long endNs) = (0, 0, 0);
        foreach (string line in text.ReplaceLineEndings("\n").Split('\n'))
        {
            number++;
            int comment = line.IndexOf('#', StringComparison.Ordinal);
            string[] words = (comment < 0 ? line : line[..comment]).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (words.Length == 0)
            {
                continue;
            }

            var reader = new LineReader(words, processes, servers);
            try
            {
                if (reader.Peek == "clients")
                {
                    script = ReadClients(reader, script);
                    reader.End();
                    continue;
                }

                Moment when = ReadMoment(reader);
                Step what = ReadStep(reader);
                reader.End();
                endNs = Math.Max(endNs, when.KnownNs(endNs) ?? endNs);
                if (endNs > LineReader.LongestNs)
                {
                    throw new LabException($"the script is too long; it may last {Moment.Seconds(LineReader.LongestNs)}");
                }

                if (what is Step.Ask && ++requests > MaxRequests)
                {
                    throw new LabException($"a script has at most {MaxRequests} requests; for more load, write 'clients every 5ms'");
                }

                steps.Add((when, what));
                lines.Add((number, string.Join(' ', words)));
            }
            catch (LabException exception)
            {
                throw new LabException(string.Create(CultureInfo.InvariantCulture, $"{name}, line {number}: {exception.Message}"));
            }
        }

        return script with { Steps = steps, Lines = lines };
    }

    private static Script ReadClients(LineReader line, Script script)
    {
        line.Next();
        string word = line.Next();
        if (word == "none")
        {
            return script with { HasClients = false };
        }

        return word == "every" && line.Time() is >= LeastPaceNs and var paceNs
            ? script with { PaceNs = paceNs }
            : throw new LabException("after 'clients' stands 'none', or 'every' with a time of 5ms or more");
    }

    private static Moment ReadMoment(LineReader line)
    {
        switch (line.Peek)
        {
            case "at":
                line.Next();
                return new Moment.At(line.Time());
            case "after":
                line.Next();
                return new Moment.After(line.Time());
            case "then":
                line.Next();
                return Moment.Then;
            case "when":
                line.Next();
                return ReadCondition(line);
            default:
                return Moment.Then;
        }
    }

    private static Moment ReadCondition(LineReader line)
    {
        string word = line.Next();
        if (word == "leader")
        {
            return new Moment.Led(IsNew: false);
        }

        if (word == "acknowledged")
        {
            return new Moment.Acknowledged();
        }

        if (word == "new")
        {
            line.Expect("leader");
            return new Moment.Led(IsNew: true);
        }

        if (!int.TryParse(word, NumberStyles.None, CultureInfo.InvariantCulture, out int count))
        {
            throw new LabException($"'when {word}' is no moment; there are {Moments}");
        }

        line.Expect("writes");
        return new Moment.Writes(count);
    }

    private static Step ReadStep(LineReader line)
    {
        string word = line.Next();
        switch (word)
        {
            case "cut":
                Target from = line.Whom();
                string way = line.Next();
                return way is "from" or "to"
                    ? new Step.Cut(from, line.Whom(), IsOneWay: way == "to")
                    : throw new LabException($"'cut {from.Text}' goes on with 'from WHOM' or, for one way, 'to WHOM', not '{way}'");
            case "heal":
                return new Step.Heal();
            case "kill":
                return new Step.Kill(line.Whom());
            case "power-off":
                return new Step.PowerOff(line.Whom());
            case "lose-disk":
                return new Step.LoseDisk(line.Whom());
            case "start":
                return new Step.Start(line.Whom());
            case "pause":
                return new Step.Pause(line.Whom());
            case "resume":
                return new Step.Resume(line.Whom());
            case "slow-link":
                Target some = line.Whom();
                bool isOneWay = line.Peek == "to";
                if (isOneWay)
                {
                    line.Next();
                }

                Target others = line.Whom();
                line.Expect("by");
                return new Step.SlowLinks(some, others, line.Time(), isOneWay);
            case "slow-disk":
                Target whose = line.Whom();
                line.Expect("by");
                return new Step.SlowDisk(whose, line.Time());
            case "shift-clock":
                Target shifted = line.Whom();
                line.Expect("by");
                return new Step.ShiftClock(shifted, line.Time(orNegative: true));
            case "write":
                return ReadAsk(line, RequestKind.Write);
            case "change":
                return ReadAsk(line, RequestKind.CompareAndSet);
            case "read":
                return ReadAsk(line, RequestKind.Read);
            default:
                throw new LabException($"'{word}' is no step and no moment; steps are {Steps}; moments are {Moments}");
        }
    }

    private static Step.Ask ReadAsk(LineReader line, RequestKind kind)
    {
        string key = line.Text();
        string? expected = null;
        if (kind == RequestKind.CompareAndSet)
        {
            line.Expect("from");
            expected = line.Text() is var word && word == Nothing ? null : word;
            line.Expect("to");
        }

        string value = kind == RequestKind.Read ? string.Empty : line.Text();
        Target through = Target.Leader;
        if (line.Peek == "through")
        {
            line.Next();
            through = line.Whom();
        }

        List<KeyValuePair<string, string>> with = [];
        if (line.Peek == "with")
        {
            line.Next();
            while (line.Peek is not null)
            {
                string pair = line.Text().TrimEnd(',');
                int equals = pair.IndexOf('=', StringComparison.Ordinal);
                with.Add(equals > 0 ? new(pair[..equals], pair[(equals + 1)..]) : throw new LabException($"'{pair}' after 'with' is no SETTING=VALUE"));
            }
        }

        return new Step.Ask(kind, key, value, through, with) { Expected = expected };
    }
}
