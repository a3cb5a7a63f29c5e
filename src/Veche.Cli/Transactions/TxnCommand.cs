using System.CommandLine;
using Google.Protobuf;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Cli.Keys;
using Veche.Cli.Sessions;
using Veche.Remote;

namespace Veche.Cli.Transactions;

/// <summary><c>veche txn</c>.</summary>
internal static class TxnCommand
{
    private static readonly string[] Parts = ["conditions", "operations when they hold", "operations when they do not"];

    public static Command Create()
    {
        var conditions = new LinesOption("--if") { Description = "A condition, such as version(\"k\") = 0. Can be repeated: all must hold." };
        var then = new LinesOption("--then") { Description = "What to run if all conditions hold: get, put or del as on the command line. Can be repeated." };
        var otherwise = new LinesOption("--else") { Description = "What to run if a condition fails." };
        var command = new Command("txn", "Run operations as one transaction, depending on conditions.\n"
            + "Without options, read etcdctl's form from standard input: conditions, success operations and failure operations, with empty lines between.")
        {
            conditions, then, otherwise
        };
        SemanticsOptions semantics = SemanticsOptions.OfTransactions(command);
        return command.Does(async (context, cancellationToken) =>
        {
            string[] holds = context.Parsed.GetValue(conditions) ?? [];
            string[] success = context.Parsed.GetValue(then) ?? [];
            string[] failure = context.Parsed.GetValue(otherwise) ?? [];
            TxnRequest request = holds.Length + success.Length + failure.Length > 0
                ? Make(holds, success, failure)
                : ReadStandardInput(context.Error);
            TxnResponse response = await SendAsync(context, semantics, request, cancellationToken).ConfigureAwait(false);
            SemanticsOptions.Tell(context);
            if (context.Output.Format == OutputFormat.Json)
            {
                context.Output.WriteJson(TxnShape.Of(response), OutputJson.Lines.TxnShape);
            }
            else
            {
                Plain(context.Output, response, request);
            }
        });
    }

    private static TxnRequest ReadStandardInput(TextWriter prompt)
    {
        if (!Console.IsInputRedirected)
        {
            return Read(Console.In, prompt);
        }

        using var reader = new ByteReader(Console.OpenStandardInput());
        return Read(reader);
    }

    /// <summary>Reads etcdctl's form.</summary>
    /// <exception cref="CommandFailedException">A line is no condition, or no operation; the message says which and why.</exception>
    public static TxnRequest Read(TextReader reader, TextWriter? prompt = null)
    {
        var request = new TxnRequest();
        int number = 0;
        for (int part = 0; part < Parts.Length; part++)
        {
            prompt?.WriteLine($"{Parts[part]}, then an empty line:");
            while (++number > 0 && reader.ReadLine() is { } line && line.Trim().Length > 0)
            {
                try
                {
                    Add(request, part, line);
                }
                catch (CommandFailedException exception)
                {
                    throw new CommandFailedException(exception.Code, $"standard input, line {number}: {exception.Message}");
                }
            }
        }

        return request;
    }

    private static void Add(TxnRequest request, int part, string line)
    {
        switch (part)
        {
            case 0:
                request.Compare.Add(Comparisons.Parse(line));
                break;
            case 1:
                request.Success.Add(Operations.Parse(line));
                break;
            default:
                request.Failure.Add(Operations.Parse(line));
                break;
        }
    }

    public static TxnRequest Make(IEnumerable<string> conditions, IEnumerable<string> success, IEnumerable<string> failure)
    {
        var request = new TxnRequest();
        request.Compare.AddRange(conditions.Select(Comparisons.Parse));
        request.Success.AddRange(success.Select(Operations.Parse));
        request.Failure.AddRange(failure.Select(Operations.Parse));
        return request;
    }

    private static Task<TxnResponse> SendAsync(ClientContext context, SemanticsOptions semantics, TxnRequest request, CancellationToken cancellationToken)
    {
        List<RequestOp> all = [.. request.Success, .. request.Failure];
        Connection.Call<TxnResponse> call = (member, options) => new KV.KVClient(member).TxnAsync(request, options);
        ByteString key = request.Compare.Select(static compare => compare.Key).Concat(all.Select(KeyOf)).FirstOrDefault(ByteString.Empty);
        if (all.Exists(static operation => operation.RequestRange is null))
        {
            return semantics.WriteAsync(context, call, new Need("readwrite", key, ByteString.Empty), cancellationToken);
        }

        semantics.Say(context);
        context.Connection.LogsInLocally = semantics.AllowsStaleRead(context.Parsed);
        return context.Connection.ReadAsync(call, Need.Read(key, ByteString.Empty), cancellationToken);
    }

    private static ByteString KeyOf(RequestOp operation) => operation.RequestPut?.Key ?? operation.RequestRange?.Key ?? operation.RequestDeleteRange!.Key;

    private static void Plain(Output output, TxnResponse response, TxnRequest request)
    {
        output.WriteLine(response.Succeeded ? "SUCCESS" : "FAILURE");
        IList<RequestOp> asked = response.Succeeded ? request.Success : request.Failure;
        for (int i = 0; i < response.Responses.Count; i++)
        {
            ResponseOp result = response.Responses[i];
            output.WriteLine(string.Empty);
            switch (result.ResponseCase)
            {
                case ResponseOp.ResponseOneofCase.ResponseRange when output.Format == OutputFormat.Table && !asked[i].RequestRange.CountOnly:
                    KeyOutput.Table(output, result.ResponseRange.Kvs);
                    break;
                case ResponseOp.ResponseOneofCase.ResponseRange:
                    KeyOutput.Plain(output, result.ResponseRange, asked[i].RequestRange.CountOnly);
                    break;
                case ResponseOp.ResponseOneofCase.ResponsePut:
                    KeyOutput.Plain(output, result.ResponsePut);
                    break;
                default:
                    KeyOutput.Plain(output, result.ResponseDeleteRange);
                    break;
            }
        }
    }
}
