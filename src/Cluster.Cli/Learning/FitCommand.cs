using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Learning;
using Cluster.Shared;

namespace Cluster.Cli.Learning;

/// <summary><c>cluster learning fit PATH --target COLUMN</c>: trains a model and scores it on rows that it has not seen.</summary>
internal sealed class FitCommand : CliCommand
{
    private const string Classification = "classification";
    private const string Regression = "regression";

    private readonly TableArguments _table = new();
    private readonly HoldoutArguments _holdout = new();
    private readonly PipelineArguments _pipeline = new("MaxDepth=5, ClassWeight=balanced, SampleWeight=COLUMN");

    private readonly Option<string> _target =
        new("--target") { Description = "The column to predict.", HelpName = "COLUMN", Required = true };

    private readonly Option<string?> _model = new("--model")
    {
        Description = $"The model to train: {string.Join(", ", ModelPreset.Names)}. "
            + "auto cross-validates the models that fit the target, ranks them and trains the best. "
            + "Default: forest, or logistic or ridge for a table with free text.",
        HelpName = "NAME",
    };

    private readonly ChoiceOption _task = new(
        "--task", [Classification, Regression],
        "Whether to predict classes or numbers, for models that can do both. "
            + $"Default: classification if the target contains strings or at most {ModelPreset.MaxNumericClasses} distinct integers.");

    private readonly NullableIntegerOption _folds = new(
        "--folds", "N", min: 2, max: 100, "Also cross-validate on the training rows, in this many folds. Default for auto: 5.");

    private readonly Option<string?> _metric = new("--metric")
    {
        Description = $"The score that ranks cross-validated models: {string.Join(", ", ModelMetric.All.Select(metric => metric.Name))}. "
            + "Default: roc-auc for classes, r2 for numbers.",
        HelpName = "NAME",
    };

    private readonly IntegerOption _randomState = new(
        "--random-state", "N", min: 0, max: int.MaxValue, byDefault: 0,
        "The random seed. The same seed gives the same test rows and the same trees as in scikit-learn.");

    public FitCommand() : base("fit", "Trains a model on a table and scores it on held-out rows.")
    {
        _model.AcceptOnlyFromAmong(ModelPreset.Names);
        _table.AddTo(this);
        Add(_target);
        Add(_model);
        Add(_task);
        _pipeline.AddTo(this);
        Add(_folds);
        Add(_metric.AcceptOnlyFromAmong([.. ModelMetric.All.Select(metric => metric.Name)]));
        _holdout.AddTo(this);
        Add(_randomState);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster learning fit penguins.csv --target species",
        "cluster learning fit penguins.csv --target species --publish penguins",
        "cluster learning fit houses.csv --target price --model auto",
        "cluster learning fit orders.csv --target fraud --stratify --dates --set ClassWeight=balanced --set MaxDepth=8 --folds 5",
        "cluster learning fit sales.csv --target units --model auto --split-by-time day --refit --publish units",
        "cluster learning fit --table sales --target returned --save store://main/models/returns.onnx",
        "cluster learning fit houses.csv --target price --model ridge --scale --drop address",
        "cluster learning fit 'sales/*.csv' --target returned --model logistic --test-size 0.2 --random-state 42 --json | jq .score",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (name, target) = (context.Arguments.GetValue(_model), context.Arguments.GetRequiredValue(_target));
        await using var connection = await context.ConnectAsync(cancellationToken);
        var all = await _table.ReadAllAsync(context, connection.Client.Learning, cancellationToken);
        var choice = _holdout.WithFolds(_pipeline.Choice(context, (uint)context.Arguments.GetValue(_randomState)), context) with
        {
            Metric = context.Arguments.GetValue(_metric),
            Dropped = _table.Dropped(context),
        };
        var features = choice.Features(all);
        target = features.Schema.Find(target).Name;
        var encoded = features.Schema.Columns.Where(column => column.IsDate && column.Name != target)
            .Where(_ => choice.HasDates || name == ModelChoice.Auto);
        context.WriteWarnings(features.Drop([.. encoded.Select(column => column.Name)]).Warnings);

        var table = all.DropMissing(target);
        var (train, test) = _holdout.TestPath(context) is { } path
            ? (table, (await _table.ReadOtherAsync(context, connection.Client.Learning, path, cancellationToken)).DropMissing(target))
            : await _holdout.SplitAsync(context, table, target, choice, cancellationToken);
        var isClass = IsClass(context, all.Schema.Find(target), name);
        var taskNote = TaskNote(all.Schema.Find(target), isClass, name);
        context.WriteNote(taskNote);
        name ??= DefaultModel(context, features.Schema, target, isClass);
        var folds = context.Arguments.GetValue(_folds);
        var (trials, scored, model, score) = await FitProgress.ShowAsync(context, async progress =>
        {
            var ranked = await choice.RankAsync(name, train, target, isClass, folds, progress, cancellationToken);
            var tested = await FitAsync(train);
            var heldOut = await tested.ScoreAsync(test, cancellationToken);
            return (ranked, tested, _holdout.Refits(context) ? await FitAsync(table) : tested, heldOut);

            Task<TrainedModel> FitAsync(LearningTable rows) =>
                ranked[0].Pipeline.FitAsync(choice.Features(rows), target, progress, cancellationToken);
        });

        // Only the scored model has the warnings about its split.
        string[] warnings =
        [
            .. scored.Report.Warnings.Union(model.Report.Warnings), .. ModelChoice.FileWarnings(test).Except(all.Warnings),
            .. _holdout.Overlap(context, train, test), .. score.Warnings,
        ];
        context.WriteWarnings(warnings.Except(all.Warnings));
        var published = await _pipeline.KeepAsync(context, connection.Client, model, score, cancellationToken);
        var metric = ModelMetric.Find(choice.Metric, model.Report.Classes.Count > 0);
        if (context.Json)
        {
            var document = FitDocument.From(trials[0].Name, model.Report, score) with
            {
                TaskNote = taskNote,
                Ranking = RankedModel.From(trials, metric),
                Warnings = [.. warnings, .. PublishCommand.WarningsOf(published)],
            };
            context.WriteDocument(document, CliJson.Documents.FitDocument);
            return ExitCode.Ok;
        }

        RankedModel.Write(context.Terminal, RankedModel.From(trials, metric), metric);
        FitReport.Write(context.Terminal, new Fitted(all, choice.Features(table), model.Report, score));
        if (_holdout.Refits(context))
            context.WriteNote("the final model has learned from all rows; the scores are from a fit without the held-out ones");
        if (published is not null)
            context.WriteNote($"published as version {published.Version} of {published.Name}");
        return ExitCode.Ok;
    }

    /// <summary>Says which task the model has, and how to get the other one if the target allows it.</summary>
    private static string TaskNote(TableColumn target, bool isClass, string? model)
    {
        var canDoBoth = model is null || ModelPreset.IsClassifier(model, true) != ModelPreset.IsClassifier(model, false);
        var (name, other) = (FitReport.Short(target.Name), canDoBoth ? $"--task {(isClass ? Regression : Classification)}" : null);
        if (isClass)
        {
            return $"{Classification}: the values of '{name}' are classes"
                + (target.Kind == ColumnKind.Number ? $"; for a quantity, use {other ?? "another --model"}" : "");
        }

        return $"{Regression}: the values of '{name}' are quantities; for codes or classes, use "
            + (other is null ? "another --model" : target.HasFractions ? $"--category {name}" : other);
    }

    private bool IsClass(CommandContext context, TableColumn target, string? model)
    {
        var isWanted = context.Arguments.GetValue(_task) is { } task ? task == Classification : ModelPreset.IsClass(target);
        return model is null ? isWanted : ModelPreset.IsClassifier(model, isWanted);
    }

    private static string DefaultModel(CommandContext context, TableSchema schema, string target, bool isClass)
    {
        var name = ModelPreset.Default(schema, target, isClass);
        if (schema.Columns.FirstOrDefault(column => column.IsFreeText && column.Name != target) is { } text)
            context.WriteNote($"column '{FitReport.Short(text.Name)}' holds free text, so the model is {name}; --model chooses another");

        return name;
    }
}
