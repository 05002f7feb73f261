using Cluster.Formats;
using Cluster.Graphs;
using Cluster.Learning.Onnx;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;
using Cluster.Silo.Graphs;

namespace Cluster.Learning.Running;

/// <summary>Drives the rounds of one task. It runs on its grain's scheduler and offloads heavy work.</summary>
/// <param name="services">The silo's shared training services.</param>
/// <param name="journal">Records progress, so that another driver can resume if this one fails.</param>
/// <param name="report">Receives the progress of each step.</param>
/// <param name="cancellationToken">Stops the task.</param>
internal sealed class Learner(
    LearningServices services, Journal journal, Action<TrainingProgress> report, CancellationToken cancellationToken)
{
    /// <summary>The target duration of one batch of trees.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(5);

    private int _views;
    private int _parts;

    public LearningServices Services => services;

    public Journal Journal => journal;

    /// <summary>The name under which the next rounds are reported.</summary>
    public string Step { get; set; } = "reading";

    public int Rounds { get; private set; }

    public async Task<LearningResult> RunAsync(LearningTask task)
    {
        await using var workers = new TrainingWorkers(services);
        var models = new ModelTasks(this, workers, cancellationToken);
        return task switch
        {
            ReadTask read => await new TableTasks(this, workers, cancellationToken).ReadAsync(read),
            FitTask fit => await new Fitting(this, workers, cancellationToken).FitAsync(fit),
            OpenTask open => await Task.Run(() => models.Open(open), cancellationToken),
            StateDictTask save => await Task.Run(() => models.ToStateDict(save), cancellationToken),
            ScoreTask score => await models.ScoreAsync(score),
            ScoreVersionTask score => await models.ScoreAsync(score),
            CountTask count => await new TableTasks(this, workers, cancellationToken).CountAsync(count),
            PredictFileTask file => await new FilePrediction(this, workers, file, cancellationToken).RunAsync(),
            PredictTask predict => await models.PredictAsync(predict),
            ReadGraphTask graph => await new GraphLoader(services, workers, cancellationToken).ReadAsync(graph),
            RunGraphTask graph => await new GraphDriver(this, workers, graph, report, cancellationToken).RunAsync(),
            _ => throw new NotSupportedException(
                $"This silo does not know tasks of type {task.GetType().Name}. Use the client library in the silos' version."),
        };
    }

    public Task<OpenTable> OpenAsync(TrainingWorkers workers, TableRows rows) =>
        new TableTasks(this, workers, cancellationToken).OpenAsync(rows);

    /// <summary>Numbers the next part of the training, for the journal. All drivers of a task call this in the same order.</summary>
    public int NextPart() => _parts++;

    /// <summary>Counts a round and reports it.</summary>
    public void BeginRound(string step, double? distance = null) => report(new TrainingProgress(step, ++Rounds, distance));

    /// <summary>Throws if a model exceeds the size limit.</summary>
    public void CheckSize(long bytes)
    {
        if (bytes <= services.Options.ModelBytes)
            return;
        throw new TableException(
            $"The model would take {bytes / 1048576.0:N1} MB or more, and the limit is {services.Options.ModelBytes >> 20:N0} MB "
            + "(Cluster:Learning:ModelBytes). Train on fewer rows, or limit trees with MaxDepth, MinSamplesLeaf or NEstimators.");
    }

    /// <summary>Runs the passes of a training.</summary>
    /// <param name="workers">The silos that run the passes.</param>
    /// <param name="step">The first step.</param>
    /// <param name="view">The table.</param>
    /// <param name="isNoted">Whether the steps are small enough to be journaled for another driver.</param>
    public async Task<TModel> TrainAsync<TModel>(TrainingWorkers workers, TrainingStep<TModel> step, TableView view, bool isNoted = true)
    {
        var part = _parts++;
        step = Recall<TModel>(part) ?? step;
        while (step is Pass<TModel> pass)
        {
            var merged = await ComputeAsync(workers, new PassWork<TModel>(view, pass.ForSilos), view.Source, pass.Distance)
                ?? throw new TableException("The table has no rows to learn from.");
            try
            {
                step = await Task.Run(() => pass.Complete(merged), cancellationToken);
            }
            catch (InvalidCellException e)
            {
                throw await Task.Run(
                    () => view.Explain(e, RowPart.Select(view.Source.Rows, view.Selections)?.Order().ToArray()), cancellationToken);
            }
            if (isNoted && step.Note == StepNote.Replace)
                await journal.ReplaceAsync(new NotedStep(part, Rounds, step));
            else if (isNoted && step.Note == StepNote.Append)
                journal.Note(new NotedStep(part, Rounds, step));
        }
        return ((Trained<TModel>)step).Model;
    }

    /// <summary>Grows a forest on all silos, in batches of a few seconds each. A driver failure loses one batch.</summary>
    public async Task<DecisionTree[]> GrowAsync<TModel>(TrainingWorkers workers, ForestWork<TModel> work)
    {
        var trees = new DecisionTree[work.States.Length];
        List<int> open = [.. Enumerable.Range(0, trees.Length)];
        var size = Environment.ProcessorCount * services.Hosts.Active.Count;
        Rounds++;
        while (open.Count > 0)
        {
            report(new TrainingProgress(
                open.Count < trees.Length ? $"{Step}, {trees.Length - open.Count} of {trees.Length}" : Step, Rounds));
            var (part, began) = (_parts++, services.Time.GetTimestamp());
            if (Recall<GrownTrees>(part) is not Trained<GrownTrees> grown)
            {
                // Pick trees evenly across the forest, because adjacent trees go to the same silo.
                var count = Math.Min(size, open.Count);
                int[] turn = [.. Enumerable.Range(0, count).Select(i => open[(int)((long)i * open.Count / count)])];
                grown = new Trained<GrownTrees>((GrownTrees)(await workers.ComputeAsync(work, turn, trees.Length, cancellationToken))!);
                journal.Note(new NotedStep(part, Rounds, grown));
                size = (int)Math.Clamp(count * (Turn / services.Time.GetElapsedTime(began)), count, trees.Length);
            }
            foreach (var tree in grown.Model.Trees)
                trees[tree.Number] = tree.Tree;
            open.RemoveAll(number => trees[number] is not null);

            // The trees of a forest are about equally large, so the first ones predict whether it will fit.
            CheckSize(trees.Sum(tree => tree?.Nodes ?? 0L) * TreeGraph.MinNodeBytes * trees.Length / (trees.Length - open.Count));
        }
        return trees;
    }

    /// <summary>For each selected row, in selection order, returns its rank among the selected rows in table order.</summary>
    public static int[] Places(int[] rows)
    {
        var counts = new int[rows.Length == 0 ? 0 : rows.Max() + 1];
        foreach (var row in rows)
            counts[row]++;
        for (var row = 1; row < counts.Length; row++)
            counts[row] += counts[row - 1];
        return Array.ConvertAll(rows, row => --counts[row]);
    }

    /// <summary>Runs one round over all parts of a table.</summary>
    public Task<Partial?> ComputeAsync(TrainingWorkers workers, Work work, TableSource source, double? distance = null)
    {
        BeginRound(Step, distance);
        return workers.ComputeAsync(work, [.. Enumerable.Range(0, source.Parts.Length)], source.Parts.Length, cancellationToken);
    }

    /// <summary>The last step of a part that the previous driver journaled, or null.</summary>
    public TrainingStep<TModel>? Recall<TModel>(int part)
    {
        if (journal.Find(part) is not { } noted)
            return null;
        Rounds = noted.Rounds;
        return (TrainingStep<TModel>)noted.Step;
    }

    /// <summary>Selects a view's training or validation rows by their positions in the view.</summary>
    public TableView Subset(TableView view, int[] places, bool isTest) =>
        view with { Number = ++_views, Selections = [.. view.Selections, new RowPart(0, 0, isTest, false, Places: places)] };

    public TableView View(OpenTable table, Preparation features, TargetColumn? target) =>
        new(++_views, table.Source, table.Rows, features, target);
}
