// Arguments: plain or replicated, an empty directory, and a pattern for the suites. Prints a line for each test: outcome, name and error, between tabs.
using System.Text.RegularExpressions;
using Veche.EfCore.Specification;
using Xunit.Abstractions;
using Xunit.Sdk;

[assembly: Xunit.CollectionBehavior(DisableTestParallelization = true)]

(Store.IsReplicated, Store.Home) = (args[0] == "replicated", args[1]);
var run = new Run();
using var framework = new XunitTestFramework(run);
using ITestFrameworkDiscoverer discoverer = framework.GetDiscoverer(Reflector.Wrap(typeof(Store).Assembly));
discoverer.Find(includeSourceInformation: false, run, run);
await run.Discovered.Task;
using ITestFrameworkExecutor executor = framework.GetExecutor(typeof(Store).Assembly.GetName());
executor.RunTests([.. run.Cases.Where(test => Regex.IsMatch(test.DisplayName, args[2]))], run, run);
await run.Finished.Task;

internal sealed class Run : Xunit.LongLivedMarshalByRefObject, IMessageSink, ITestFrameworkDiscoveryOptions, ITestFrameworkExecutionOptions
{
    private readonly Dictionary<string, object?> _options = new() { ["xunit.discovery.PreEnumerateTheories"] = false };

    public List<ITestCase> Cases { get; } = [];

    public TaskCompletionSource Discovered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Finished { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TValue GetValue<TValue>(string name) => _options.GetValueOrDefault(name) is TValue value ? value : default!;

    public void SetValue<TValue>(string name, TValue value) => _options[name] = value;

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCaseDiscoveryMessage found:
                Cases.Add(found.TestCase);
                break;
            case ITestResultMessage result:
                string outcome = result switch { ITestPassed => "passed", ITestSkipped => "skipped", _ => "failed" };
                string error = Regex.Replace(string.Join(' ', (result as ITestFailed)?.Messages ?? []), @"\s+", " ");
                Console.WriteLine($"{outcome}\t{result.Test.DisplayName[(typeof(Store).Namespace!.Length + 1)..]}\t{error}");
                break;
            case IDiscoveryCompleteMessage:
                Discovered.SetResult();
                break;
            case ITestAssemblyFinished:
                Finished.SetResult();
                break;
        }

        return true;
    }
}
