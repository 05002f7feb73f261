using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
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

    private readonly Option<string?> _task = new("--task")
    {
        Description = "Whether to predict classes or numbers, for models that can do both. "
            + $"Default: classification if the target contains strings or at most {ModelPreset.MaxNumericClasses} distinct integers.",
        HelpName = $"{Classification}|{Regression}",
    };

    private readonly Option<int> _folds = new("--folds")
    {
        Description = "Also cross-validate on the training rows, in this many folds. Default for auto: 5.",
        HelpName = "N",
        CustomParser = IntegerParser.InRange("--folds", 2, 100),
    };

    private readonly Option<bool> _stratify = new("--stratify")
    {
        Description = "Give each class the same share of the training rows and of the held-out rows.",
    };

    private readonly Option<double> _testSize = new("--test-size")
    {
        Description = "The rows held out to score the model: a fraction below 1, or a row count.",
        HelpName = "SIZE",
        DefaultValueFactory = _ => 0.25,
        CustomParser = ParseTestSize,
    };

    private readonly Option<int> _randomState = new("--random-state")
    {
        Description = "The random seed. The same seed gives the same test rows and the same trees as in scikit-learn.",
        HelpName = "N",
        DefaultValueFactory = _ => 0,
        CustomParser = IntegerParser.InRange("--random-state", 0, int.MaxValue),
    };

    public FitCommand() : base("fit", "Trains a model on a table and scores it on held-out rows.")
    {
        _model.AcceptOnlyFromAmong(ModelPreset.Names);
        _task.AcceptOnlyFromAmong(Classification, Regression);
        _table.AddTo(this);
        Add(_target);
        Add(_model);
        Add(_task);
        _pipeline.AddTo(this);
        Add(_folds);
        Add(_stratify);
        Add(_testSize);
        Add(_randomState);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster learning fit penguins.csv --target species",
        "cluster learning fit penguins.csv --target species --publish penguins",
        "cluster learning fit houses.csv --target price --model auto",
        "cluster learning fit orders.csv --target fraud --stratify --dates --set ClassWeight=balanced --set MaxDepth=8 --folds 5",
        "cluster learning fit --table sales --target returned --save store://main/models/returns.onnx",
        "cluster learning fit houses.csv --target price --model ridge --scale --drop address",
        "cluster learning fit 'sales/*.csv' --target returned --model logistic --test-size 0.2 --random-state 42 --json | jq .score",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (name, target) = (context.Arguments.GetValue(_model), context.Arguments.GetRequiredValue(_target));
        await using var connection = await context.ConnectAsync(cancellationToken);
        var all = await _table.ReadAsync(context, connection.Client.Learning, cancellationToken);
        target = all.Schema.Find(target).Name;
        var choice = _pipeline.Choice(context, (uint)context.Arguments.GetValue(_randomState));
        var encoded = all.Schema.Columns.Where(column => column.IsDate && column.Name != target)
            .Where(_ => choice.HasDates || name == ModelChoice.Auto);
        foreach (var warning in all.Drop([.. encoded.Select(column => column.Name)]).Warnings)
            context.WriteNote($"warning: {warning}");

        var table = all.DropMissing(target);
        var (train, test) = Split(context, table, target);
        var isClass = context.Arguments.GetValue(_task) is { } task ? task == Classification : ModelPreset.IsClass(all.Schema.Find(target));
        name ??= DefaultModel(context, all.Schema, target, isClass);
        int? folds = context.Arguments.GetValue(_folds) is > 0 and var given ? given : null;
        var (trials, model) = await FitProgress.ShowAsync(context, async progress =>
        {
            var ranked = await choice.RankAsync(name, train, target, isClass, folds, progress, cancellationToken);
            return (ranked, await ranked[0].Pipeline.FitAsync(train, target, progress, cancellationToken));
        });
        foreach (var warning in model.Report.Warnings.Except(all.Warnings))
            context.WriteNote($"warning: {warning}");

        var score = await model.ScoreAsync(test, cancellationToken);
        var published = await _pipeline.KeepAsync(context, connection.Client, model, cancellationToken);
        if (context.Json)
        {
            var document = FitDocument.From(trials[0].Name, model.Report, score) with { Ranking = RankedModel.From(trials) };
            context.WriteDocument(document, CliJson.Documents.FitDocument);
        }
        else
        {
            RankedModel.Write(context.Terminal, RankedModel.From(trials), model.Report.Classes.Count > 0);
            FitReport.Write(context.Terminal, new Fitted(all, table, model.Report, score));
            if (published is not null)
                context.WriteNote($"published as version {published.Version} of {published.Name}");
        }

        return ExitCode.Ok;
    }

    private (LearningTable Train, LearningTable Test) Split(CommandContext context, LearningTable table, string target)
    {
        var (size, state) = (context.Arguments.GetValue(_testSize), (uint)context.Arguments.GetValue(_randomState));
        return context.Arguments.GetValue(_stratify) ? table.StratifiedSplit(target, size, state) : table.TrainTestSplit(size, state);
    }

    private static string DefaultModel(CommandContext context, TableSchema schema, string target, bool isClass)
    {
        var name = ModelPreset.Default(schema, target, isClass);
        if (schema.Columns.FirstOrDefault(column => column.IsFreeText && column.Name != target) is { } text)
            context.WriteNote($"column '{FitReport.Short(text.Name)}' holds free text, so the model is {name}; --model chooses another");

        return name;
    }

    private static double ParseTestSize(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var size) && size > 0
            && (size < 1 || size == Math.Floor(size)))
        {
            return size;
        }

        result.AddError($"--test-size {text} is not valid. Use a fraction between 0 and 1, such as 0.2, or a row count.");
        return 0;
    }
}
