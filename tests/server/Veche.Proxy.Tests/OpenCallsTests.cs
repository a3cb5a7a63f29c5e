using Microsoft.AspNetCore.Http;
using Veche.Proxy.Calls;

namespace Veche.Proxy.Tests;

public sealed class OpenCallsTests
{
    [Fact]
    public async Task A_connection_gets_half_of_the_calls_that_the_others_leave_and_always_a_few()
    {
        var calls = new OpenCalls(maxCalls: 24);
        var answered = new TaskCompletionSource();
        List<Task> running = [];
        int Admitted(string connection) => Enumerable.Range(0, 20).Count(_ =>
        {
            var context = new DefaultHttpContext { Connection = { Id = connection }, Request = { Method = "POST", ContentType = "application/grpc" } };
            running.Add(calls.InvokeAsync(context, _ => answered.Task));
            return context.Response.Headers.GrpcStatus != "8";
        });

        Assert.Equal((12, 6, 4, 4), (Admitted("a"), Admitted("b"), Admitted("c"), Admitted("d")));
        answered.SetResult();
        await Task.WhenAll(running);
        answered = new TaskCompletionSource();
        Assert.Equal(12, Admitted("c"));
    }
}
