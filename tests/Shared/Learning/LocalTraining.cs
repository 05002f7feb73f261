using System.Runtime.ExceptionServices;

namespace Cluster.Learning.Training;

/// <summary>Trains a model on blocks in this process.</summary>
internal static class LocalTraining
{
    /// <summary>Runs passes until the model is trained.</summary>
    /// <param name="step">The first step.</param>
    /// <param name="blocks">All blocks of the table, in any order.</param>
    /// <param name="threads">The number of blocks processed in parallel. It does not affect the model.</param>
    /// <param name="cancellationToken">Cancels the training between blocks.</param>
    public static TModel Run<TModel>(
        TrainingStep<TModel> step, IReadOnlyCollection<FeatureBlock> blocks, int threads = 1, CancellationToken cancellationToken = default)
    {
        if (blocks.Count == 0)
            throw new ArgumentException("The table has no blocks.", nameof(blocks));
        var options = new ParallelOptions { MaxDegreeOfParallelism = threads, CancellationToken = cancellationToken };
        while (step is Pass<TModel> pass)
            step = pass.Complete(Run(pass, blocks, options));
        return ((Trained<TModel>)step).Model;
    }

    private static Partial Run<TModel>(Pass<TModel> pass, IReadOnlyCollection<FeatureBlock> blocks, ParallelOptions options)
    {
        var gate = new Lock();
        Partial? merged = null;
        try
        {
            Parallel.ForEach(blocks, options, block =>
            {
                var partial = pass.Compute(block);
                lock (gate)
                    merged = merged is null ? partial : merged.Merge(partial);
            });
        }
        catch (AggregateException error)
        {
            // Callers expect the block's own exception, as in a single-threaded training.
            ExceptionDispatchInfo.Throw(error.InnerExceptions[0]);
        }
        return merged!;
    }
}
