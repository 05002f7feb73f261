extern alias client;

// Several assemblies have a copy of these types. The tests use the client's, which the silos use too.
global using Disk = client::Cluster.Shared.Disk;
global using FileInUseException = client::Cluster.Shared.FileInUseException;
global using SqlText = client::Cluster.Sql.Protocol.SqlText;
global using WindowsNames = client::Cluster.Shared.WindowsNames;
