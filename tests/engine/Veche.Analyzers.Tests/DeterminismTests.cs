using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Veche.Analyzers.Tests;

/// <summary>What the analyzer finds in state machines: the lines that name a rule in a comment, and no others.</summary>
public sealed partial class DeterminismTests
{
    private static readonly MetadataReference[] References =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Select(static file => MetadataReference.CreateFromFile(file))];

    [Fact]
    public Task Clocks() => FindsAsync("""
        long a = DateTime.Now.Ticks;                          // VECHE001
        long b = DateTime.UtcNow.Ticks;                       // VECHE001
        long c = DateTimeOffset.UtcNow.Ticks;                 // VECHE001
        long d = Stopwatch.GetTimestamp();                    // VECHE001
        long e = Environment.TickCount64;                     // VECHE001
        var f = TimeProvider.System.GetUtcNow();              // VECHE001
        var g = DateTime.UnixEpoch.AddSeconds(command[0]);
        return new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.FromHours(command[0])).Ticks;
        """);

    [Fact]
    public Task Handlers_of_typed_commands() => FindsInFileAsync("""
        public sealed record One : ICommand<long>;
        public sealed record Two : ICommand<Guid>;
        public sealed class Machine : ImmutableStateMachine<long>
        {
            public Machine() : base(0, null!)
            {
                Console.WriteLine("starting");
                Handle("one", (One one) => DateTime.Now.Ticks);   // VECHE001
                Handle<Two, Guid>("two", Draw);
            }
            private Guid Draw(Two two) => Guid.NewGuid();         // VECHE002
        }
        """);

    [Fact]
    public Task Randomness() => FindsAsync("""
        int a = Random.Shared.Next();                         // VECHE002
        int b = _dice.Next(6);                                // VECHE002
        Guid c = Guid.NewGuid();                              // VECHE002
        byte[] d = RandomNumberGenerator.GetBytes(8);         // VECHE002
        Func<Guid> e = Guid.NewGuid;                          // VECHE002
        return new Guid(command[..16]);
        """);

    [Fact]
    public Task Hash_codes() => FindsAsync("""
        int a = _name.GetHashCode();                          // VECHE003
        int b = HashCode.Combine(a, 1);                       // VECHE003
        int c = StringComparer.Ordinal.GetHashCode(_name);    // VECHE003
        int d = new object().GetHashCode();                   // VECHE003
        return 17.GetHashCode() + new Guid(command[..16]).GetHashCode();
        """);

    [Fact]
    public Task Enumeration_without_an_order() => FindsAsync("""
        foreach (var one in _map) { _sum += one.Value; }      // VECHE004
        foreach (string one in _set) { _name += one; }        // VECHE004
        foreach (var one in _shared.Keys) { _name += one; }   // VECHE004
        List<int> a = _map.Values.ToList();                   // VECHE004
        string b = _map.Keys.First();                         // VECHE004
        string[] c = [.. _set];                               // VECHE004
        var d = new List<string>(_set);                       // VECHE004
        string e = string.Join(",", _set);                    // VECHE004
        var f = _map.Where(static one => one.Value > 1).Take(1); // VECHE004
        foreach (var one in _sorted) { _sum += one.Value; }
        foreach (var one in _map.Where(static one => one.Value > 1).OrderBy(static one => one.Key, StringComparer.Ordinal)) { _sum += one.Value; }
        foreach (string one in _set.Order(StringComparer.Ordinal)) { _name += one; }
        _set.Add(_name);
        _map.Remove(_name);
        _list.Remove(_name);
        return _map.Count + _map.Values.Sum() + _map.Count(static one => one.Value > 1) + (_map.TryGetValue(_name, out int found) ? found : 0) + (_set.Contains(_name) ? 1 : 0);
        """);

    [Fact]
    public Task The_current_culture() => FindsAsync("""
        decimal.TryParse(_name, out decimal a);               // VECHE007
        string b = a.ToString("F2");                          // VECHE007
        string c = $"{a} for {_sum}";                         // VECHE007
        string d = _name.ToUpper();                           // VECHE007
        bool e = _name.StartsWith("a");                       // VECHE007
        var f = _list.OrderBy(static one => one);             // VECHE007
        double g = Convert.ToDouble(_name);                   // VECHE007
        var h = _list.OrderBy(static one => one.Length);
        string i = FormattableString.Invariant($"{a}") + DateTime.UnixEpoch.ToString("O") + _name.ToUpperInvariant() + _name.IndexOf('a');
        return string.Create(System.Globalization.CultureInfo.InvariantCulture, $"{a}") + a.ToString(System.Globalization.CultureInfo.InvariantCulture);
        """);

    [Fact]
    public Task The_local_time_zone() => FindsAsync("""
        var a = DateTimeOffset.UnixEpoch.LocalDateTime;       // VECHE008
        var b = DateTime.UnixEpoch.ToLocalTime();             // VECHE008
        var c = TimeZoneInfo.Local;                           // VECHE008
        return DateTimeOffset.UnixEpoch.UtcDateTime;
        """);

    [Fact]
    public Task Static_state() => FindsInClassAsync("""
        private static readonly Dictionary<string, int> Cache = [];
        private static readonly System.Collections.Immutable.ImmutableList<int> None = [];
        private static int _next;
        protected override object? Apply(ReadOnlySpan<byte> command)
        {
            _next++;                                          // VECHE009
            Interlocked.Increment(ref _next);                 // VECHE009
            Cache.TryAdd(_name, 1);                           // VECHE009
            Cache[_name] = 2;                                 // VECHE009
            _map[_name] = _sum = Cache[_name];
            return None.Add(_next);
        }
        """);

    [Fact]
    public Task Threads_and_tasks() => FindsAsync("""
        Task.Run(static () => { });                           // VECHE005
        new Thread(static () => { }).Start();                 // VECHE005
        ThreadPool.QueueUserWorkItem(static _ => { });        // VECHE005
        Parallel.For(0, 3, static _ => { });                  // VECHE005
        int a = _list.AsParallel().Count();                   // VECHE005
        lock (_list) { return _list.Count; }
        """);

    [Fact]
    public Task Input_and_output() => FindsAsync("""
        File.WriteAllText("a", "b");                          // VECHE006
        using var a = new FileStream("a", FileMode.Open);     // VECHE006
        Console.WriteLine("applied");                         // VECHE006
        _http.Send(new HttpRequestMessage());                 // VECHE006
        string b = Environment.MachineName;                   // VECHE006
        using var c = new MemoryStream();
        c.Write(command);
        return Path.Combine("a", "b");
        """);

    [Fact]
    public async Task What_Apply_calls_counts_and_nothing_else() => await FindsInClassAsync("""
        private long Direct => DateTime.UtcNow.Ticks;         // VECHE001
        public DateTime StartedAt { get; } = DateTime.UtcNow;
        protected override object? Apply(ReadOnlySpan<byte> command)
        {
            Func<long> later = () => Indirect();
            return Direct + later() + Local();
            long Local() => DateTime.Now.Ticks;               // VECHE001
        }
        private static long Indirect() => Recursive(3);
        private static long Recursive(int depth) => depth > 0 ? Recursive(depth - 1) : Environment.TickCount64; // VECHE001
        public static long ForReaders() => DateTime.UtcNow.Ticks;
        """);

    [Fact]
    public Task What_Apply_calls_in_other_classes_counts_once() => FindsInFileAsync("""
        public sealed record Audit(DateTimeOffset Due, string Name, IRule<int> Rule, Shape Shape) : ICommand<bool>;
        public sealed class Machine : ImmutableStateMachine<long>
        {
            public Machine() : base(0, null!) => Handle("audit", (Audit audit) =>
                Help.IsLate(audit.Due) || audit.Name.Shard() > audit.Rule.Limit || audit.Shape.Fits() || new Ticket(1).Id == Guid.Empty);
        }
        public sealed class Another : ImmutableStateMachine<long>
        {
            public Another() : base(0, null!) => Handle("audit", (Audit audit) => Help.IsLate(audit.Due));
        }
        public static class Help
        {
            public static bool IsLate(DateTimeOffset due) => due < DateTimeOffset.UtcNow; // VECHE001
            public static int Shard(this string name) => name.GetHashCode() % 4;          // VECHE003
            public static Guid ForProposers() => Guid.NewGuid();
        }
        public interface IRule<T> { T Limit { get; } }
        public sealed class Lottery : IRule<int> { public int Limit => Random.Shared.Next(); } // VECHE002
        public abstract class Shape { public abstract bool Fits(); }
        public sealed class Circle : Shape { public override bool Fits() => File.Exists("a"); } // VECHE006
        public sealed record Ticket(int Number)
        {
            private readonly DateTime _opened = DateTime.Now;                             // VECHE001
            public Guid Id { get; } = Guid.NewGuid();                                     // VECHE002
            public TimeSpan Age => DateTime.Now - _opened;
        }
        """);

    [Fact]
    public async Task A_state_machine_without_the_base_class_is_looked_at_too_and_other_classes_are_not()
    {
        await FindsInFileAsync("""
            public abstract class Whole : IStateMachine
            {
                void IStateMachine.Apply(ApplyBatch batch) => batch.SetResult(0, Guid.NewGuid()); // VECHE002
                public abstract LogPosition Applied { get; }
                public abstract bool IsDurable { get; }
                public abstract long DurableIndex { get; }
                public abstract void Flush();
                public abstract IStateImage Capture();
                public abstract void Restore(Stream image, LogPosition applied);
            }
            public sealed class Other
            {
                public Guid Apply() => Guid.NewGuid();
            }
            """);
    }

    [Fact]
    public Task A_change_in_place_of_an_immutable_state_and_what_EF_Core_calls_are_found() => FindsInFileAsync("""
        public sealed record Basket(List<long> Items, System.Collections.Immutable.ImmutableList<long> Paid);
        public sealed class Machine() : ImmutableStateMachine<Basket>(null!, null!)
        {
            private void Apply(long item)
            {
                State.Items.Add(item); // VECHE010
                State.Items[0]++; // VECHE010
                State = State with { Items = [.. State.Items, item], Paid = State.Paid.Add(item) };
                _ = new Context();
            }
        }
        public class DbContext
        {
            public virtual object SaveChanges(bool accepts) => 0;
        }
        public sealed class Context : DbContext
        {
            public override object SaveChanges(bool accepts) => Guid.NewGuid(); // VECHE002
        }
        """);

    [Fact]
    public async Task The_message_says_what_to_do_instead()
    {
        ImmutableArray<Diagnostic> found = await AnalyzeAsync(ClassOf("protected override object? Apply(ReadOnlySpan<byte> command) => DateTime.UtcNow;"));
        Assert.Equal(
            "'DateTime.UtcNow' differs from member to member; put the time into the command before you propose it",
            Assert.Single(found).GetMessage(CultureInfo.InvariantCulture));
    }

    private static Task FindsAsync(string statements) => FindsInClassAsync($$"""
        protected override object? Apply(ReadOnlySpan<byte> command)
        {
        {{statements}}
        }
        """);

    private static Task FindsInClassAsync(string members) => FindsInFileAsync(ClassOf(members));

    private static async Task FindsInFileAsync(string code)
    {
        IEnumerable<(int Line, string Rule)> wanted = code
            .Split('\n')
            .SelectMany(static (line, number) => Rule().Matches(line).Select(rule => (number, rule.Value)));
        IEnumerable<(int Line, string Rule)> found = (await AnalyzeAsync(code))
            .Select(static one => (one.Location.GetLineSpan().StartLinePosition.Line, one.Id));
        Assert.Equal(wanted, found.Order());
        Assert.NotEmpty(wanted);
    }

    private static string ClassOf(string members) => $$"""
        public sealed class Machine : InMemoryStateMachine
        {
            private readonly Random _dice = new(1);
            private readonly HttpClient _http = new();
            private readonly Dictionary<string, int> _map = [];
            private readonly HashSet<string> _set = [];
            private readonly System.Collections.Concurrent.ConcurrentDictionary<string, int> _shared = [];
            private readonly SortedDictionary<string, int> _sorted = [];
            private readonly List<string> _list = [];
            private string _name = "";
            private int _sum;
        {{members}}
            protected override void Save(Stream destination) => File.ReadAllBytes(_name + _sum + _dice + _http + _shared + _sorted + _list + _set + _map);
            protected override void Load(Stream source) { }
        }
        """;

    private static async Task<ImmutableArray<Diagnostic>> AnalyzeAsync(string code)
    {
        const string Usings = """
            global using System; global using System.Collections.Generic; global using System.Diagnostics; global using System.IO; global using System.Linq; global using System.Net.Http;
            global using System.Security.Cryptography; global using System.Threading; global using System.Threading.Tasks; global using Veche.Raft; global using Veche.Replica;
            """;
        var compilation = CSharpCompilation.Create(
            "Machines",
            [CSharpSyntaxTree.ParseText(Usings), CSharpSyntaxTree.ParseText(code)],
            References,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        Assert.Empty(compilation.GetDiagnostics().Where(static one => one.Severity == DiagnosticSeverity.Error));
        return await compilation.WithAnalyzers([new DeterminismAnalyzer()]).GetAnalyzerDiagnosticsAsync();
    }

    [GeneratedRegex("VECHE[0-9]+")]
    private static partial Regex Rule();
}
