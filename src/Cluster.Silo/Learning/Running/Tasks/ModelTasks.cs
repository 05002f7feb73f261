using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;

namespace Cluster.Learning.Running;

/// <summary>Runs the tasks that use a trained model.</summary>
internal sealed class ModelTasks(Learner learner, TrainingWorkers workers, CancellationToken cancellationToken)
{
    private const int MaxPredictions = 5_000_000;

    /// <summary>The limit on the probabilities that the driver gathers and sorts for curves.</summary>
    private const int MaxRanked = 20_000_000;

    public FitResult Open(OpenTask task)
    {
        var (model, report) = ModelFile.Open(task.Model, learner.Services.Networks);
        // Earlier versions wrote trees for two classes in a way that ONNX Runtime misreads. Saving the model again repairs its file.
        var hasTwoClasses = model.Model is TreeClassPredictor { Model.Trees: [{ Outputs: 2 }, ..] };
        return new(hasTwoClasses ? ModelFile.Write(model, report) : task.Model, report);
    }

    // Opening a large model takes seconds, during which the grain must keep responding to its client.
    private Task<StoredModel> OpenAsync(byte[] model) =>
        Task.Run(() => ModelFile.Open(model, learner.Services.Networks).Model, cancellationToken);

    public StateDictResult ToStateDict(StateDictTask task) =>
        ModelFile.Open(task.Model, learner.Services.Networks).Model.Model is NetworkPredictor model
            ? new StateDictResult(model.Network.ToStateDict(model.State))
            : throw new TableException("Only a neural network has a state_dict. Save this model with SaveOnnxAsync.");

    public async Task<ScoreResult> ScoreAsync(ScoreTask task)
    {
        var (table, model) = (await learner.OpenAsync(workers, task.Rows), await OpenAsync(task.Model));
        var source = table.Source;
        var view = learner.View(table, model.FeaturesOf(source), model.Target.Length == 0 ? null : model.TargetOf(source));
        var score = view.Target is null ? await ScoreClustersAsync(view, model.Model) : await CompareAsync(task, view, model);
        return new ScoreResult(task.WithDetails ? score with { Warnings = await WarningsAsync(view, model.Names, score.Rows) } : score);
    }

    private async Task<string[]> WarningsAsync(TableView view, FeatureNames names, long rows)
    {
        var found = names is { Categories: [], Texts: null, MissingNumbers: null }
            ? null
            : (CheckedParts?)await learner.ComputeAsync(workers, new UnknownValuesWork(view, names.MissingNumbers ?? []), view.Source);
        var unknown = UnknownValues.Sum((found?.Parts ?? []).OrderBy(part => part.Unit).SelectMany(part => part.Unknown));
        var columns = view.Source.Columns;
        var empty = view.Features.UsedColumns().Select(i => columns[i]).Where(column => column.Kind == Training.SourceColumnKind.Empty);
        return [.. empty.Select(UnknownValues.EmptyColumn), .. unknown.Select(values => values.ToWarning(rows))];
    }

    private async Task<ModelScore> CompareAsync(ScoreTask task, TableView view, StoredModel model)
    {
        var source = view.Source;
        var classes = model.Classes.Length == 0 ? 0 : model.Classes.Length + 1;
        var work = new ScoreWork(view, model.Model, classes)
        {
            WithLoss = task.WithDetails,
            WithCurves = source.Rows * model.Classes.Length <= MaxRanked || await Task.Run(
                () => RowPart.Select(source.Rows, view.Selections)?.LongLength * model.Classes.Length <= MaxRanked, cancellationToken),
        };
        return await learner.ComputeAsync(workers, work, source) is Comparison comparison
            ? await Task.Run(() => Scores.Of(comparison, model.Classes), cancellationToken)
            : throw new TableException("The table has no rows to predict.");
    }

    private async Task<ModelScore> ScoreClustersAsync(TableView view, Predictor model)
    {
        if (model is not ClusterPredictor clusters)
            throw new TableException("PCA has no score. Report.PCA shows how much of the variance it explains.");
        return await learner.ComputeAsync(workers, new InertiaWork(view, clusters.Model), view.Source) is Training.ClusterTotals totals
            ? new ModelScore { Score = -totals.Inertia, Rows = totals.Sizes.Sum() }
            : throw new TableException("The table has no rows to predict.");
    }

    public async Task<PredictResult> PredictAsync(PredictTask task)
    {
        var (table, model) = (await learner.OpenAsync(workers, task.Rows), await OpenAsync(task.Model));
        var source = table.Source;
        var view = learner.View(table, model.FeaturesOf(source), null);
        var rows = RowPart.Select(source.Rows, view.Selections);
        if (task.WantsScores && model.Model is ClusterPredictor clusters)
            model = model with { Model = new TransformPredictor(clusters.Model) };
        var width = task.WantsScores ? Math.Max(1, Math.Max(model.Classes.Length, model.Model.Outputs.Length)) : 1;
        if ((rows?.Length ?? source.Rows) is var count && count > MaxPredictions / width)
        {
            throw new TableException(
                $"The table has {count:N0} rows; at most {MaxPredictions / width:N0} can be predicted at once. Use PredictToFileAsync.");
        }
        Work work = task.WantsScores ? new PredictScoresWork(view, model.Model, model.Classes.Length) : new PredictWork(view, model.Model);
        var predictions = (Predictions?)await learner.ComputeAsync(workers, work, source);
        double[] values = [.. (predictions?.Parts ?? []).OrderBy(part => part.FirstRow).SelectMany(part => part.Values)];
        return new PredictResult(
            rows is null ? values : [.. Learner.Places(rows).SelectMany(place => values[(place * width)..((place + 1) * width)])], width);
    }
}
