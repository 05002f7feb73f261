using System.CommandLine;
using Cluster.Data;

namespace Cluster.Cli.Jobs;

/// <summary><c>cluster wordcount PATH...</c>: counts the words of texts on all silos.</summary>
internal sealed class WordCountCommand : CliCommand
{
    private readonly JobArguments _job = new();
    private readonly ChoiceOption _words = new(
        "--words", ["ascii", "unicode", "space", "text"],
        "How to split text into words: at ASCII white space (ascii), at Unicode white space (unicode), "
            + "at each space (space), or at word boundaries, dropping the punctuation around words (text).")
    {
        DefaultValueFactory = _ => "ascii",
    };

    private readonly Option<bool> _foldCase = new("--fold-case") { Description = "Convert words to lowercase before counting." };
    private readonly Option<string[]> _stopWords = new("--stop-words")
    {
        Description = "Words to exclude: a file with one word per line, or a language such as en. Can be repeated.",
        HelpName = "FILE|LANGUAGE",
        DefaultValueFactory = _ => [],
    };

    private readonly JobRun _run = new();

    public WordCountCommand() : base("wordcount", "Counts the words in text files on all silos.")
    {
        _stopWords.CompletionSources.Add(_ => StopWords.LanguageNames());
        _job.AddTo(this);
        Add(_words);
        Add(_foldCase);
        Add(_stopWords);
        _run.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster wordcount book.txt",
        "cluster wordcount texts/ --words text --fold-case --stop-words en --top 20",
        "cluster wordcount 'logs/**/*.log' --out counts.tsv",
        "cluster wordcount book.txt --json | jq -r .result.sha256",
    ];

    public override TimeSpan? TerminationTimeout => JobRun.TerminationTimeout;

    public override Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var options = _job.Complete(context, new WordCountOptions { Paths = _job.Paths(context) }) with
        {
            Words = Enum.Parse<WordDefinition>(context.Arguments.GetRequiredValue(_words)!, ignoreCase: true),
            FoldCase = context.Arguments.GetValue(_foldCase),
            StopWords = StopWords.Read(context.Arguments.GetRequiredValue(_stopWords), context.Terminal),
        };
        return _run.RunAsync(context, options, cancellationToken);
    }
}
