using System.Collections.Concurrent;
using System.Globalization;
using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestFramework(typeof(TimeLimit))]

namespace Veche.Tests;

/// <summary>
/// Gives every test a time limit, with its set-up and clean-up, and every class fixture too. A test that hangs cannot be stopped, so the process names it,
/// prints what was registered with <see cref="Report"/>, and exits with status 124. VECHE_TEST_SECONDS changes the limit.
/// </summary>
internal sealed class TimeLimit : XunitTestFramework
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(
        Environment.GetEnvironmentVariable("VECHE_TEST_SECONDS") is { } seconds ? double.Parse(seconds, CultureInfo.InvariantCulture) : 300);

    /// <summary>By test class. Its tests run one after the other.</summary>
    private static readonly ConcurrentDictionary<string, Running> Classes = [];

    /// <summary>Adds a line to the report of a hang, until the result is disposed or the test ends.</summary>
    public static IDisposable Report(Func<string> describe)
    {
        var line = new Line(describe, TestContext.Current.Test?.UniqueID);
        if (TestContext.Current.TestClass is { } owner && Classes.TryGetValue(owner.UniqueID, out Running? running))
        {
            running.Lines.Enqueue(line);
        }

        return line;
    }

    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) => new Executor(new XunitTestAssembly(assembly, configFilePath: null));

    /// <summary>On a thread of its own: a hang may have blocked the pool.</summary>
    private static void Watch()
    {
        while (true)
        {
            Thread.Sleep(TimeSpan.FromSeconds(1));
            if (Classes.Values.FirstOrDefault(static running => running.HasHung) is { } hung)
            {
                Console.Error.WriteLine($"failed {hung.Name} hangs: it has not ended after {Limit.TotalSeconds} s");
                foreach (Line line in hung.Lines.Where(line => line.IsOpen && (line.Test is null || line.Test == hung.Test)))
                {
                    Console.Error.WriteLine($"  {line.Describe()}");
                }

                Environment.Exit(124);
            }
        }
    }

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions,
            CancellationToken cancellationToken)
        {
            new Thread(Watch) { IsBackground = true, Name = "time-limit" }.Start();

            // Otherwise a test could register its lines before its start is known here.
            executionOptions.SetSynchronousMessageReporting(true);
            return base.RunTestCases(testCases, new Sink(executionMessageSink), executionOptions, cancellationToken);
        }
    }

    private sealed class Sink(IMessageSink inner) : IMessageSink
    {
        public bool OnMessage(IMessageSinkMessage message)
        {
            switch (message)
            {
                case ITestClassStarting { TestClassUniqueID: { } id } starting:
                    Classes[id] = new Running(starting.TestClassName);
                    break;
                case ITestStarting { TestClassUniqueID: { } id } starting:
                    Classes[id].Begin(starting.TestDisplayName, starting.TestUniqueID);
                    break;
                case ITestFinished { TestClassUniqueID: { } id }:
                    Classes[id].End();
                    break;
                case ITestClassFinished { TestClassUniqueID: { } id }:
                    Classes.TryRemove(id, out _);
                    break;
                default:
                    break;
            }

            return inner.OnMessage(message);
        }
    }

    private sealed class Running(string className)
    {
        private readonly string _fixture = $"the fixture of {className}";
        private string? _name;
        private long _sinceMs = Environment.TickCount64;

        public ConcurrentQueue<Line> Lines { get; } = [];

        public string Name => _name ?? _fixture;

        public string? Test { get; private set; }

        public bool HasHung => Environment.TickCount64 - Volatile.Read(ref _sinceMs) > Limit.TotalMilliseconds;

        public void Begin(string? name, string? test)
        {
            Volatile.Write(ref _sinceMs, Environment.TickCount64);
            (_name, Test) = (name, test);
        }

        public void End() => Begin(null, null);
    }

    private sealed class Line(Func<string> describe, string? test) : IDisposable
    {
        public Func<string> Describe => describe;

        /// <summary>Null for a line of the class fixture.</summary>
        public string? Test => test;

        public bool IsOpen { get; private set; } = true;

        public void Dispose() => IsOpen = false;
    }
}
