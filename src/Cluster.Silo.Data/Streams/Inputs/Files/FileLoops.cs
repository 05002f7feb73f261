using Cluster.Formats;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs.Files;

/// <summary>Finds streams that would read their own results.</summary>
internal static class FileLoops
{
    private static readonly Type[] Sources = [typeof(TextFiles), typeof(CsvFiles<>), typeof(JsonFiles<>)];
    private static readonly Type[] Sinks = [typeof(TextOutput), typeof(CsvOutput<>), typeof(JsonOutput<>)];

    /// <summary>Checks the descriptions of a stream's sources and sinks. Only those of files matter.</summary>
    /// <exception cref="ClusterException">An input matches an output, its mark, or a name that logrotate gives it.</exception>
    public static void ThrowIfOutputIsRead(IEnumerable<object> sources, IEnumerable<object> sinks)
    {
        var outputs = PathsOf(sinks, Sinks);
        foreach (var input in PathsOf(sources, Sources))
        {
            var real = RealPath.Of(input);
            var pattern = Directory.Exists(real) ? Path.Join(real, Glob.AnyFolders) : real;
            var globs = Glob.MeaningsOf(pattern, GlobOptions.Local).ToList();
            foreach (var output in outputs)
            {
                if (FilesOf(RealPath.Of(output)).FirstOrDefault(file => globs.Exists(glob => glob.Matches(file))) is { } read)
                {
                    throw new ClusterException(
                        $"The stream would read its own results: the input {input} matches {read}, a file of the output {output}. "
                        + "Write the output to another folder, or narrow the input with a glob such as *.log.");
                }
            }
        }
    }

    /// <summary>The output, the log whose generation it resembles, its marker file, and its usual names after a rotation.</summary>
    private static string[] FilesOf(string output)
    {
        var (folder, name) = (Path.GetDirectoryName(output), Path.GetFileName(output));
        var (stem, extension) = (Path.GetFileNameWithoutExtension(name), Path.GetExtension(name));
        string[] names =
        [
            name, RotatedLogs.LogOf(name) ?? name, $".{name}.stream.0.1.0.published",
            $"{name}.1", $"{name}.1.gz", $"{name}-20240101", $"{stem}.1{extension}", $"{stem}-20240101{extension}",
        ];
        return Array.ConvertAll(names, file => Path.Join(folder, file));
    }

    /// <summary>Relative paths are left out: sources and sinks refuse them.</summary>
    private static List<string> PathsOf(IEnumerable<object> descriptions, Type[] kinds) =>
    [
        .. descriptions
            .Where(description => description.GetType() is var type && Array.Exists(kinds, type.HasSameMetadataDefinitionAs))
            .Select(description => (string)description.GetType().GetProperty(nameof(TextFiles.Path))!.GetValue(description)!)
            .Where(Path.IsPathFullyQualified),
    ];
}
