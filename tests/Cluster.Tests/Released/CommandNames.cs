using System.CommandLine;
using System.CommandLine.Completions;
using System.Text;
using System.Text.Json;
using System.Text.Json.Schema;
using Cluster.Cli;
using Cluster.Cli.Json;
using Cluster.Cli.Sagas;
using Cluster.LocalHosting.Control;
using Cluster.Sagas;
using Cluster.Shared;

namespace Cluster.Tests.Released;

/// <summary>The CLI's public names: commands, options and the fields of <c>--json</c> output.</summary>
internal static class CommandNames
{
    private const string Failure = "any command that fails";
    private static readonly JsonSchemaExporterOptions SchemaOptions = new() { TreatNullObliviousAsNonNullable = true };

    /// <summary>The <c>--json</c> document type of each command. <see cref="AssertDocument"/> checks it against real output.</summary>
    private static readonly Dictionary<string, Type> Documents = new()
    {
        [Failure] = typeof(ErrorDocument),
        ["up"] = typeof(ResourceStatus),
        ["up --detach"] = typeof(UpDocument),
        ["status"] = typeof(StatusDocument),
        ["scale"] = typeof(ActionDocument),
        ["logs"] = typeof(IReadOnlyList<LogLine>),
        ["logs --follow"] = typeof(LogLine),
        ["start"] = typeof(ActionDocument),
        ["stop"] = typeof(ActionDocument),
        ["restart"] = typeof(ActionDocument),
        ["down"] = typeof(DownDocument),
        ["env"] = typeof(SortedDictionary<string, string>),
        ["certificates"] = typeof(CertificatesDocument),
        ["backup"] = typeof(BackupDocument),
        ["backups list"] = typeof(IReadOnlyList<StoredBackupDocument>),
        ["backups check"] = typeof(IReadOnlyList<StoredBackupDocument>),
        ["backups restore"] = typeof(RestoredTableDocument),
        ["leave"] = typeof(ActionDocument),
        ["saga purge"] = typeof(SagaPurgeDocument),
        ["restore"] = typeof(RestoreDocument),
        ["recover"] = typeof(RecoverDocument),
        ["wordcount"] = typeof(JobDocument),
        ["job run"] = typeof(JobDocument),
        ["jobs"] = typeof(IReadOnlyList<JobDocument>),
        ["jobs show"] = typeof(JobDocument),
        ["jobs cancel"] = typeof(JobDocument),
        ["lock list"] = typeof(IReadOnlyList<LockInUse>),
        ["lock show"] = typeof(LockInUse),
        ["lock break"] = typeof(BrokenLock),
        ["lock breaks"] = typeof(IReadOnlyList<BrokenLock>),
        ["register get"] = typeof(RegisterRead),
        ["register set"] = typeof(RegisterWritten),
        ["register cas"] = typeof(RegisterRead),
        ["register delete"] = typeof(RegisterWritten),
        ["register watch"] = typeof(RegisterRead),
        ["register watch-prefix"] = typeof(Shared.RegisterEvent),
        ["register hold"] = typeof(RegisterLeased),
        ["register list"] = typeof(IReadOnlyList<RegisterInUse>),
        ["register show"] = typeof(RegisterInUse),
        ["register advise"] = typeof(RegisterAdviceDocument),
        ["saga list"] = typeof(IReadOnlyList<SagaStatus>),
        ["saga show"] = typeof(SagaStatus),
        ["saga history"] = typeof(IReadOnlyList<SagaStepRun>),
        ["saga kinds"] = typeof(IReadOnlyList<SagaKind>),
        ["saga start"] = typeof(SagaStatus),
        ["saga watch"] = typeof(SagaStatus),
        ["saga retry"] = typeof(SagaStatus),
        ["saga skip"] = typeof(SagaStatus),
        ["saga cancel"] = typeof(SagaStatus),
        ["saga signal"] = typeof(SagaStatus),
        ["saga terminate"] = typeof(SagaStatus),
        ["tx list"] = typeof(IReadOnlyList<TransactionSeen>),
        ["tx show"] = typeof(TransactionSeen),
        ["tx resolve"] = typeof(TransactionSeen),
        ["version"] = typeof(VersionDocument),
    };

    private static readonly Lazy<ReleasedNames> Json = new(() => ReleasedNames.Read("command-json.txt"));

    /// <summary>The fields of every document.</summary>
    public static IEnumerable<string> OfJson() => Documents.SelectMany(document =>
    {
        var schema = JsonSerializer.SerializeToElement(CliJson.Documents.GetTypeInfo(document.Value)!.GetJsonSchemaAsNode(SchemaOptions));
        return JsonNames.Of(schema, schema, input: false).Select(name => ReleasedNames.Line(document.Key, name));
    });

    /// <summary>Every command with its arguments and options.</summary>
    public static IEnumerable<string> OfLine(Command command, string path = "cluster")
    {
        yield return ReleasedNames.Line(path, "command");
        for (var i = 0; i < command.Arguments.Count; i++)
        {
            var arity = command.Arguments[i].Arity;
            yield return ReleasedNames.Line(
                path, $"argument {i + 1}{(arity.MaximumNumberOfValues > 1 ? " ..." : "")}{(arity.MinimumNumberOfValues > 0 ? "!" : "")}");
        }

        foreach (var option in command.Options)
        {
            var takesValue = option.Arity.MaximumNumberOfValues > 0 && option.ValueType != typeof(bool) && option.ValueType != typeof(void);
            foreach (var name in option.Aliases.Prepend(option.Name))
                yield return ReleasedNames.Line(path, $"{name}{(takesValue ? " VALUE" : "")}{(option.Required ? "!" : "")}");

            foreach (var value in takesValue ? option.GetCompletions(CompletionContext.Empty) : [])
                yield return ReleasedNames.Line(path, $"{option.Name} {value.Label}");
        }

        foreach (var child in command.Subcommands)
        {
            foreach (var line in child.Aliases.Prepend(child.Name).SelectMany(name => OfLine(child, $"{path} {name}")))
                yield return line;
        }
    }

    /// <summary>Fails if a command's output lacks a released field.</summary>
    public static void AssertDocument(string[] args, string output, string error)
    {
        args = [.. args.TakeWhile(arg => arg != "--")];
        if (!args.Contains(GlobalOptions.JsonName))
            return;

        var place = Documents.Keys.Where(key => key.Split(' ').All(args.Contains)).MaxBy(key => key.Length);
        foreach (var document in All(output))
            Assert.Empty(JsonNames.Missing(document, Json.Value.Of(place!)).Select(name => $"{place}: {name} is not in {document}"));

        foreach (var document in error.StartsWith('{') ? All(error) : [])
            Assert.Empty(JsonNames.Missing(document, Json.Value.Of(Failure)).Select(name => $"{name} is not in {document}"));
    }

    private static List<JsonElement> All(string text)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { AllowMultipleValues = true });
        var documents = new List<JsonElement>();
        while (reader.Read())
            documents.Add(JsonElement.ParseValue(ref reader));

        return documents;
    }
}
