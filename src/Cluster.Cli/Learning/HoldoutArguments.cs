using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Cluster.Learning;
using Cluster.Shared;

namespace Cluster.Cli.Learning;

/// <summary>The options that choose the rows on which a model is scored.</summary>
internal sealed class HoldoutArguments
{
    private const double DefaultSize = 0.25;

    private readonly Option<bool> _stratify = new("--stratify")
    {
        Description = "Give each class the same share of the training rows and of the held-out rows.",
    };

    private readonly Option<double> _testSize = new("--test-size")
    {
        Description = "The rows held out to score the model: a fraction below 1, or a row count. 0 means --refit.",
        HelpName = "SIZE",
        DefaultValueFactory = _ => DefaultSize,
        CustomParser = ParseTestSize,
    };

    private readonly Option<string?> _test = new("--test")
    {
        Description = "Train on all rows, and score on this file, folder or glob, which is read with the same options.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _time = new("--split-by-time")
    {
        Description = "Hold out the latest rows by this column of dates or numbers. Each fold tests on later rows too.",
        HelpName = "COLUMN",
    };

    private readonly Option<string?> _group = new("--split-by-group")
    {
        Description = "Hold out whole groups, such as customers, also in folds. --test-size counts groups. The column is not a feature.",
        HelpName = "COLUMN",
    };

    private readonly Option<bool> _refit = new("--refit") { Description = "After scoring, train the final model on all rows." };

    public void AddTo(Command command)
    {
        Array.ForEach<Option>([_stratify, _testSize, _test, _time, _group, _refit], command.Add);
        Option[][] exclusive = [[_stratify, _time, _group], [_test, _testSize], [_test, _stratify], [_test, _refit]];
        command.Validators.Add(result =>
        {
            foreach (var options in exclusive)
            {
                if (Array.FindAll(options, option => result.GetResult(option) is { Implicit: false }) is [var one, var other, ..])
                    result.AddError($"{one.Name} and {other.Name} cannot be combined. Remove one of them.");
            }
        });
    }

    public string? TestPath(CommandContext context) => context.Arguments.GetValue(_test);

    public bool Refits(CommandContext context) => context.Arguments.GetValue(_refit) || context.Arguments.GetValue(_testSize) == 0;

    public ModelChoice WithFolds(ModelChoice choice, CommandContext context) =>
        choice with { Time = context.Arguments.GetValue(_time), Group = context.Arguments.GetValue(_group) };

    public async Task<(LearningTable Train, LearningTable Test)> SplitAsync(
        CommandContext context, LearningTable table, string target, ModelChoice choice, CancellationToken cancellationToken)
    {
        var size = context.Arguments.GetValue(_testSize) is > 0 and var given ? given : DefaultSize;
        return choice.Time is { } time ? await table.SplitByTimeAsync(time, size, cancellationToken)
            : choice.Group is { } group ? await table.SplitByGroupAsync(group, size, choice.RandomState, cancellationToken)
            : context.Arguments.GetValue(_stratify) ? table.StratifiedSplit(target, size, choice.RandomState)
            : table.TrainTestSplit(size, choice.RandomState);
    }

    /// <summary>Warns if a test file is a training file too.</summary>
    public IEnumerable<string> Overlap(CommandContext context, LearningTable train, LearningTable test) =>
        test.Files.Intersect(TestPath(context) is null ? [] : train.Files).Take(1).Select(file =>
            $"The training has read {file} too, so its rows are not held out and the scores are too good. Give --test other rows.");

    private static double ParseTestSize(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var size) && size >= 0
            && (size < 1 || size == Math.Floor(size)))
        {
            return size;
        }

        result.AddError($"--test-size {text} is not valid. Use a fraction between 0 and 1, such as 0.2, or a row count.");
        return 0;
    }
}
