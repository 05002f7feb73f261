extern alias client;

// Cluster.PgWire has copies of these types too.
global using Disk = client::Cluster.Shared.Disk;
global using SecretFile = client::Cluster.Shared.SecretFile;
global using SqlText = client::Cluster.Sql.Protocol.SqlText;
