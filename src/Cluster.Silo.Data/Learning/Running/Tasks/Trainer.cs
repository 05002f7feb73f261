using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Trains on one view of a table.</summary>
internal sealed record Trainer(Learner Learner, TrainingWorkers Workers, TableView View, CancellationToken CancellationToken)
{
    public Task<TModel> RunAsync<TModel>(TrainingStep<TModel> start) => Learner.TrainAsync(Workers, start, View);

    /// <summary>Ranks the table for tree training. Rows are in scikit-learn's order, on which a forest's sampling depends.</summary>
    /// <param name="groups">The maximum number of bins per feature; null for no limit.</param>
    public async Task<RankedTable> RankAsync(int? groups)
    {
        var table = await Learner.TrainAsync(Workers, RankedTable.Start(), View, isNoted: false);
        return await Task.Run(
            () => RowPart.Select(View.Source.Rows, View.Selections) is { } rows
                ? table.Group(groups).Take(Learner.Places(rows))
                : table.Group(groups),
            CancellationToken);
    }

    /// <summary>Grows the trees of a forest on all silos.</summary>
    public async Task<DecisionTree[]> GrowAsync<TModel>(ForestTraining<TModel> forest)
    {
        forest.CheckSettings();
        var table = await RankAsync(forest.MaxBins);
        return await Learner.GrowAsync(Workers, new ForestWork<TModel>(forest, table, forest.TreeStates()));
    }
}
