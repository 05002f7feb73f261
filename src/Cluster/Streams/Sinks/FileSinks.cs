using System.Text.Json.Serialization;

namespace Cluster.Streams;

/// <summary>A text file that grows by a line for each item.</summary>
/// <param name="Path">Absolute, and the same file on every silo.</param>
public sealed record TextOutput(string Path) : StreamSink<string>;

/// <summary>A CSV file that grows by a row for each item, with titles.</summary>
/// <param name="Path">See <see cref="TextOutput"/>.</param>
public sealed record CsvOutput<T>(string Path) : StreamSink<T>
{
    /// <summary>
    /// True puts an apostrophe before each string that begins with <c>=</c>, <c>+</c>, <c>-</c>, <c>@</c>, a tab or a carriage return, so
    /// that a spreadsheet does not run it as a formula. Numbers stay as they are.
    /// </summary>
    // A stored stream knows its sinks by their JSON, so a default must not show there.
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EscapeFormulas { get; init; }
}

/// <summary>A file that grows by a line for each item, a JSON value.</summary>
/// <param name="Path">See <see cref="TextOutput"/>.</param>
public sealed record JsonOutput<T>(string Path) : StreamSink<T>;
