using Cluster.Messaging;

namespace Cluster.Tests.Messaging;

public sealed class OutboxTests
{
    private readonly List<string> _messages = [];

    [Fact]
    public Task Items_WhileAMessageIsUnderWay_GoTogether_UpToTheLimit_ThoughItFails() => OnPoolAsync(() =>
    {
        var answer = new TaskCompletionSource();
        var outbox = new Outbox<int>(new OutboxLimits(MaxInFlight: 1, ItemsPerMessage: 3, Kept: 4), Departure.AtOnce, items =>
        {
            Note(items);
            return items[0] == 1 ? answer.Task : Task.CompletedTask;
        }, Lost);

        outbox.Add(1);
        outbox.Add(2, 3, 4, 5, 6);
        answer.SetException(new IOException());

        Assert.Equal(["1", "lost 1", "2 3 4", "5"], _messages);
    });

    [Fact]
    public Task Items_ThatCanWait_GoWithTheNextOne_OrWithAFlush() => OnPoolAsync(() =>
    {
        var outbox = new Outbox<int>(Departure.AtOnce, Note, Lost) { CanWait = item => item != 2 };

        outbox.Add(1);
        outbox.Add(2);
        outbox.Add(3);
        Assert.Equal(["1 2"], _messages);

        outbox.Flush();
        Assert.Equal(["1 2", "3"], _messages);
    });

    [Fact]
    public Task Items_OfOnePass_LeaveAtItsEnd_WithoutTheCallersContext() => OnPoolAsync(() =>
    {
        var context = new AsyncLocal<int> { Value = 7 };
        var outbox = new Outbox<int>(Departure.AfterPass, items => Note([context.Value, .. items]), Lost);

        Pass.Together(outbox, within =>
        {
            within.Add(1);
            within.Add(2);
            Assert.Empty(_messages);
        }, isFree: false);

        Assert.Equal(["0 1 2"], _messages);
    });

    [Theory]
    [InlineData((int)Departure.AtOnce)]
    [InlineData((int)Departure.AfterQueuedWork)]
    [InlineData((int)Departure.AfterPass)]
    [InlineData((int)Departure.OnPool)]
    public async Task Items_OfManyThreads_AllLeaveOnce(int departure)
    {
        const int Count = 20_000;
        var (left, done) = (new List<int>(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var outbox = new Outbox<int>(new OutboxLimits(MaxInFlight: 3, ItemsPerMessage: 100), (Departure)departure, async items =>
        {
            left.AddRange(items);
            if (left.Count == Count)
                done.SetResult();
            if (items[0] % 2 == 0)
                await Task.Yield();
        }, (_, failure) => done.SetException(failure));

        Parallel.For(0, Count, item => outbox.Add(item));

        await done.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.Equal(Enumerable.Range(0, Count), left.Order());
    }

    private static Task OnPoolAsync(Action test) => Task.Run(test);

    private void Note(int[] items) => _messages.Add(string.Join(' ', items));

    private void Lost(int[] items, Exception failure) => _messages.Add($"lost {items[0]}");
}
