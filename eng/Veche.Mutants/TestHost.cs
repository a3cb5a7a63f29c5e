using System.Reflection;
using Xunit;
using Xunit.Runner.Common;
using Xunit.Sdk;
using Xunit.v3;

namespace Veche.Mutants;

/// <summary>
/// Runs single test methods of one project on request, so that the start of a process and the JIT are paid once and not for each mutant.
/// It first answers with the names of the tests. A request is a line with a mutant's number (0 for none) and a test's name.
/// The answer is "passed" or "failed", and the numbers of the mutants that asked the switch.
/// </summary>
internal sealed class TestHost : IMessageSink
{
    /// <summary>Begins an answer. Processes that tests start may write to the same stream.</summary>
    public const string Mark = "mutants>";

    private volatile bool _hasFailed;

    public static async Task ServeAsync(string project)
    {
        int[] state = new int[Switch.MaxNumber + 1];
        AppContext.SetData(Switch.DataName, state);
        (TextReader requests, TextWriter answers) = (Console.In, Console.Out);
        Console.SetIn(TextReader.Null);
        Console.SetOut(TextWriter.Null);

        var assembly = Assembly.Load(project);
        Assembly.SetEntryAssembly(assembly);
        TestContext.SetForInitialization(diagnosticMessageSink: null, diagnosticMessages: false, internalDiagnosticMessages: false);
        var framework = new XunitTestFramework();

        // Single rows of a theory may be slow, and only enumerated rows have their traits.
        var configuration = new TestAssemblyConfiguration { PreEnumerateTheories = true, SynchronousMessageReporting = true };
        List<ITestCase> found = [];
        await framework.GetDiscoverer(assembly).Find(
            test =>
            {
                found.Add(test);
                return new(true);
            },
            TestFrameworkOptions.ForDiscovery(configuration));
        ILookup<string, ITestCase> tests = found.Where(static test => !(test.Traits.TryGetValue("Category", out var values) && values.Contains("Slow")))
            .ToLookup(static test => $"{test.TestClassName}.{test.TestMethodName}");
        answers.WriteLine(Mark + string.Join(' ', tests.Select(static test => test.Key)));

        ITestFrameworkExecutor executor = framework.GetExecutor(assembly);
        while (requests.ReadLine()?.Split(' ') is [string number, string name])
        {
            var sink = new TestHost();
            Array.Clear(state);
            state[0] = int.Parse(number);
            await executor.RunTestCases([.. tests[name]], sink, TestFrameworkOptions.ForExecution(configuration));
            state[0] = 0;
            IEnumerable<int> asked = number == "0" ? Enumerable.Range(1, Switch.MaxNumber).Where(i => state[i] != 0) : [];
            answers.WriteLine(Mark + string.Join(' ', [sink._hasFailed ? "failed" : "passed", .. asked.Select(static i => $"{i}")]));
        }

        // Threads that a failed test has left would keep the process alive.
        Environment.Exit(0);
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        if (message is IErrorMetadata error)
        {
            _hasFailed = true;
            Console.Error.WriteLine(string.Join('\n', [.. error.Messages, .. error.StackTraces]));
        }

        // The other rows of a theory need not run.
        return !_hasFailed;
    }
}
