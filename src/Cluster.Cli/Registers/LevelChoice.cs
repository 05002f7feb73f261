using Cluster.Registers;

namespace Cluster.Cli.Registers;

/// <summary>The requested consistency level, with its session if it has one.</summary>
internal sealed record LevelChoice(ConsistencyLevel Level, RegisterSession? Session = null);
