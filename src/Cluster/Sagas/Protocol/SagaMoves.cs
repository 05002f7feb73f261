namespace Cluster.Sagas;

/// <summary>A saga's grain that lacks the saga's code moves to a silo that has it, and its caller repeats the start.</summary>
internal static class SagaMoves
{
    /// <summary>One move is enough, unless its target stops meanwhile.</summary>
    private const int MaxCalls = 8;

    public static async Task<bool> FollowAsync(Func<Task<bool?>> start)
    {
        for (var calls = 0; calls < MaxCalls; calls++)
        {
            if (await start().ConfigureAwait(false) is { } isNew)
                return isNew;
        }

        throw new OutcomeUnknownException("The saga could not move to a silo that has its kind. It is safe to start it again.");
    }
}
