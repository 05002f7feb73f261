using Cluster.Data;

namespace Cluster.Streams;

/// <summary>A source that reads the lines of growing text files, such as logs.</summary>
/// <param name="Path">A file, folder or glob, as for jobs. Files that appear later are also read.</param>
/// <param name="Encoding">See <see cref="JobOptions.Encoding"/>.</param>
public sealed record TextFiles(string Path, string? Encoding = null) : StreamSource<string>;

/// <summary>A source that reads the rows of growing CSV files.</summary>
/// <param name="Path">See <see cref="TextFiles"/>.</param>
/// <param name="Options">The format of the files, or null to detect it.</param>
public sealed record CsvFiles<T>(string Path, CsvOptions? Options = null) : StreamSource<T>;

/// <summary>A source that reads growing files with one JSON value per line.</summary>
/// <param name="Path">See <see cref="TextFiles"/>.</param>
/// <param name="Encoding">See <see cref="JobOptions.Encoding"/>.</param>
public sealed record JsonFiles<T>(string Path, string? Encoding = null) : StreamSource<T>;
