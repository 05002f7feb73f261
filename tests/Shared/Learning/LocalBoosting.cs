namespace Cluster.Learning.Training;

/// <summary>Runs gradient boosting in this process, over blocks of numeric features.</summary>
internal static class LocalBoosting
{
    /// <summary>Trains with one shard for each thread. The model does not depend on their number.</summary>
    public static async Task<BoostedModel> RunAsync(BoostingSettings settings, FeatureBlock[] blocks, int threads = 1)
    {
        var plan = await PlanAsync(settings, blocks).ConfigureAwait(false);
        var shares = blocks.Chunk((blocks.Length + threads - 1) / threads).ToArray();
        var shards = Workers.Compute(shares.Length, i => new BoostingShard(plan, shares[i].Sum(block => block.Rows), shares[i]));
        var booster = new Booster(settings, plan, order => Task.FromResult(
            Workers.Compute<Partial>(shards.Length, i => shards[i].Answer(order, default)).Aggregate((all, next) => all.Merge(next))));
        while (!booster.IsDone)
            booster.Add(await booster.NextAsync().ConfigureAwait(false));
        return booster.Model;
    }

    public static Task<BoostingPlan> PlanAsync(BoostingSettings settings, FeatureBlock[] blocks) =>
        BoostingPlan.MakeAsync(settings, new int?[blocks[0].Width], null, pass => Task.FromResult(LocalTraining.Run(pass, blocks)));
}
