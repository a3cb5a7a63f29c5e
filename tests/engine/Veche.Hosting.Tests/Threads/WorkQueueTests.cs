namespace Veche.Hosting.Tests.Threads;

public sealed class WorkQueueTests
{
    /// <summary>Each thread gets its work just as it goes to sleep. One lost wake-up would end the game.</summary>
    [Fact]
    public async Task Two_threads_that_wake_each_other_miss_nothing()
    {
        const int Rounds = 20_000;
        var ended = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        WorkQueue<int>? back = null;
        using var forth = new WorkQueue<int>("forth", numbers => back!.Post(numbers.Single() + 1), ended.SetException);
        using (back = new WorkQueue<int>("back", numbers => Answer(numbers.Single()), ended.SetException))
        {
            forth.Post(0);
            Assert.Equal(Rounds, await ended.Task);
        }

        void Answer(int number)
        {
            if (number < Rounds)
            {
                forth.Post(number);
            }
            else
            {
                ended.SetResult(number);
            }
        }
    }
}
