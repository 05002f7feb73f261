using Cluster.Client;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Client;

public sealed class AdmissionTests
{
    private const int FirstLimit = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly FakeTimeProvider _time = new();
    private readonly Admission _admission;

    public AdmissionTests() => _admission = new(FirstLimit, maxLimit: 100, TimeSpan.FromSeconds(5), _time);

    [Fact]
    public void Calls_BeyondTheLimit_StartInOrder_AndThoseThatGaveUpTakeNoTurn()
    {
        var calls = Enqueue(FirstLimit + 3, Hour);
        calls[FirstLimit].HasGivenUp = true;

        _admission.Leave();

        Assert.Equal([false, true, false], calls[FirstLimit..].Select(call => call.HasStarted));
        Assert.False(_admission.TryEnter());
    }

    [Fact]
    public void Call_WithTooLittleTimeLeft_Expires_WhereverItIsInTheQueue()
    {
        Enqueue(FirstLimit, Hour);
        _admission.BeginMeasuring();
        var (patient, hurried) = (Enqueue(1, Hour)[0], Enqueue(1, TimeSpan.FromSeconds(1))[0]);

        Advance(5);
        Assert.False(hurried.HasExpired);
        Advance(2);
        _admission.Leave();
        _admission.Leave();

        Assert.Equal((true, false), (hurried.HasExpired, hurried.HasStarted));
        Assert.True(patient.HasStarted);
    }

    [Fact]
    public void Limit_WhileCallsWaitForTheUsersCode_RisesToTheMaximum()
    {
        var calls = Enqueue(200, Hour);

        Advance(20);

        Assert.Equal(100, calls.Count(call => call.HasStarted));
    }

    /// <summary>A cluster that completes a fixed number of calls in each interval, in order.</summary>
    [Theory]
    [InlineData(2, 2, 16)]
    [InlineData(200, 100, 100)]
    public void Limit_UnderSteadyOverload_FollowsWhatTheClusterCompletes(int perInterval, int least, int most)
    {
        var running = new Queue<long>();
        for (var call = 0; call < 30_000; call++)
            _admission.Enqueue(new Call { OnStart = () => running.Enqueue(_admission.BeginMeasuring()) }, Hour);

        for (var round = 0; round < 100; round++)
        {
            Advance(1);
            for (var left = Math.Min(perInterval, running.Count); left > 0; left--)
            {
                _admission.EndMeasuring(running.Dequeue());
                _admission.Leave();
            }

            if (round >= 50)
                Assert.InRange(running.Count, least, most);
        }
    }

    [Fact]
    public async Task Wait_ThatIsCanceled_Throws_AndTakesNoTurn()
    {
        Enqueue(FirstLimit, Hour);
        using var cancellation = new CancellationTokenSource();
        var waiting = _admission.EnterAsync(Hour, cancellation.Token).AsTask();

        await cancellation.CancelAsync();
        _admission.Leave();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        Assert.True(_admission.TryEnter());
    }

    [Fact]
    public void Repeats_AreLimited_UnlessTheyAreAnsweredFirst()
    {
        var budget = new RepeatBudget(_time);
        Assert.Equal(RepeatBudget.Max, Enumerable.Range(0, 10_000).Count(_ => budget.TryTake()));

        budget.Reward();
        Assert.Equal(2, Enumerable.Range(0, 10).Count(_ => budget.TryTake()));
        Advance(1);
        Assert.Equal(5, Enumerable.Range(0, 10).Count(_ => budget.TryTake()));
    }

    private void Advance(int intervals)
    {
        for (; intervals > 0; intervals--)
            _time.Advance(Interval);
    }

    private Call[] Enqueue(int count, TimeSpan timeout)
    {
        Call[] calls = [.. Enumerable.Range(0, count).Select(_ => new Call())];
        Array.ForEach(calls, call => _admission.Enqueue(call, timeout));
        return calls;
    }

    private sealed class Call : IWaitingCall
    {
        public Action? OnStart { get; init; }

        public bool HasGivenUp { get; set; }

        public bool HasStarted { get; private set; }

        public bool HasExpired { get; private set; }

        public bool TryStart()
        {
            OnStart?.Invoke();
            return HasStarted = !HasGivenUp;
        }

        public void Expire() => HasExpired = true;
    }
}
