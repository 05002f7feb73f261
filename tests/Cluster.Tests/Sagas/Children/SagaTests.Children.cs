using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>Child sagas.</summary>
public sealed partial class SagaTests
{
    [Fact]
    public async Task Parent_WhoseChildrenWait_Sleeps_AndContinuesWithTheirResults()
    {
        var (parent, child) = await StartParentAsync(idLength: 128);
        await Eventually.GivesAsync(() => Grain(parent).ResumeAsync(Token), sleepsUntil => sleepsUntil is not null);

        await CompleteAsync(child, stars: 4);
        await CompleteAsync(await ChildAsync(parent, "late"), stars: 5);

        Assert.Equal(["one", "4 stars", "pivot", "5 stars"], (await parent.WaitAsync<Play>(Token)).Value.Notes);
        await Eventually.GivesAsync(() => child.GetStatusAsync(Token), status => status.PendingMessages == 0);
    }

    [Fact]
    public async Task Parent_WhoseChildRollsBack_RollsBackWithItsReason()
    {
        var (parent, child) = await StartParentAsync();

        await child.SignalAsync("verdict", new Verdict(false, "Too dear."), cancellationToken: Token);

        Assert.Equal("early: The child saga rolled back: verdict: Too dear.", (await parent.WaitAsync(Token)).Failure);
        Assert.Equal(["one", "undo one"], Script.Of(parent.Id).Events);
    }

    [Fact]
    public async Task Parent_ThatIsCanceled_RollsItsChildBackFirst()
    {
        var (parent, child) = await StartParentAsync();
        Script.Of(child.Id).On("undo one", (_, token) => Script.Of(parent.Id).PlayAsync("child undone", token));

        await parent.CancelAsync("not wanted", cancellationToken: Token);

        Assert.Equal(SagaState.Compensated, (await parent.WaitAsync(Token)).State);
        Assert.Equal(["one", "child undone", "undo one"], Script.Of(parent.Id).Events);
    }

    [Fact]
    public async Task Parent_CanceledAfterItsChildsPivot_WaitsForTheChild_AndCompensatesIt()
    {
        var (parent, child) = await StartParentAsync();
        await PassPivotAsync(child);

        await parent.CancelAsync("not wanted", cancellationToken: Token);
        await Eventually.GivesAsync(() => parent.GetStatusAsync(Token), status => status.PendingMessages == 0);
        await child.SignalAsync("stars", 3, cancellationToken: Token);

        var result = await parent.WaitAsync<Play>(Token);
        Assert.Equal((SagaState.Compensated, "3 stars"), (result.State, result.Value.Notes[^1]));
        Assert.Equal(["one", "undo early", "undo one"], Script.Of(parent.Id).Events);
    }

    [Theory]
    [InlineData("early", "was terminated")]
    [InlineData("early", "No stars.")]
    [InlineData("late", "rolled back")]
    public async Task Parent_ThatCannotUseItsChildsOutcome_NeedsAttentionUntilTheStepIsSkipped(string step, string error)
    {
        var (parent, child) = await StartParentAsync();
        if (step == "late")
        {
            await CompleteAsync(child, stars: 1);
            child = await ChildAsync(parent, step);
        }

        await (error switch
        {
            "was terminated" => child.TerminateAsync("it hangs", cancellationToken: Token),
            "rolled back" => child.CancelAsync("not wanted", cancellationToken: Token),
            _ => CompleteAsync(child, stars: 0),
        });

        var stuck = await Eventually.GivesAsync(() => AtAsync(parent, step), at => at.IsStuck);
        Assert.Contains(error, stuck.Error, StringComparison.Ordinal);
        if (step == "early")
            await parent.CancelAsync("not wanted", cancellationToken: Token);

        await parent.SkipAsync(step, "settled by phone", cancellationToken: Token);
        Assert.Equal(step == "early" ? SagaState.Compensated : SagaState.Completed, (await parent.WaitAsync(Token)).State);
        await Eventually.GivesAsync(() => child.GetStatusAsync(Token), status => status is { PendingMessages: 0, NeedsAttention: false });
    }

    [Fact]
    public async Task Parent_ThatIsTerminated_NamesItsChild_WhichContinues()
    {
        var (parent, child) = await StartParentAsync();

        await parent.TerminateAsync("not wanted", cancellationToken: Token);
        await CompleteAsync(child, stars: 1);

        Assert.EndsWith("may be in effect: early.", (await parent.GetStatusAsync(Token)).Failure, StringComparison.Ordinal);
        await Eventually.GivesAsync(() => child.GetStatusAsync(Token), end => end is { State: SagaState.Completed, PendingMessages: 0 });
    }

    [Fact]
    public async Task Child_ThatEndsAfterItsParentWasArchived_DeliversItsReport()
    {
        var (parent, child) = await StartParentAsync();
        await parent.TerminateAsync("not wanted", cancellationToken: Token);
        var settled = await Eventually.GivesAsync(() => StoredAsync(parent), stored => stored.Value!.IsSettled);
        await Record(parent).CompareAndSetAsync(settled.Version, settled.Value!.Archived("1/0"), cancellationToken: Token);

        await CompleteAsync(child, stars: 1);

        await Eventually.GivesAsync(() => child.GetStatusAsync(Token), end => end is { State: SagaState.Completed, PendingMessages: 0 });
    }

    [Fact]
    public async Task Parent_WhoseChildsStateIsTooLarge_RollsBackWithoutAChild()
    {
        var id = New().Id;
        var parent = await Sagas.StartAsync("parent", id, new Play { Script = id, Filler = new string('x', 20_000) }, Token);

        var end = await parent.WaitAsync(Token);

        Assert.Equal((SagaState.Compensated, null), (end.State, end.Steps[1].ChildId));
        Assert.Contains("at most 32,768 bytes", end.Failure, StringComparison.Ordinal);
    }

    private static async Task PassPivotAsync(SagaHandle child)
    {
        await Task.WhenAll(child.SignalAsync("verdict", Yes, cancellationToken: Token), child.SignalAsync("go", cancellationToken: Token));
        await AtAsync(child, "stars");
    }

    private static async Task CompleteAsync(SagaHandle child, int stars)
    {
        await PassPivotAsync(child);
        await child.SignalAsync("stars", stars, cancellationToken: Token);
    }

    private async Task<(SagaHandle Parent, SagaHandle Child)> StartParentAsync(int idLength = 0)
    {
        var id = New().Id.PadRight(idLength, 'x');
        var parent = await Sagas.StartAsync("parent", id, new Play { Script = id }, Token);
        return (parent, await ChildAsync(parent, "early"));
    }

    /// <summary>Returns a step's child saga once the child is waiting for its signals.</summary>
    private async Task<SagaHandle> ChildAsync(SagaHandle parent, string step)
    {
        var child = Sagas.Get((await Eventually.GivesAsync(() => AtAsync(parent, step), at => at.ChildId is not null)).ChildId!);
        await AtAsync(child, "verdict");
        return child;
    }
}
