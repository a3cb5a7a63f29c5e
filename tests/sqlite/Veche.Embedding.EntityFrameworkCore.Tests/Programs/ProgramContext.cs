using System.ComponentModel.DataAnnotations.Schema;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Veche.Embedding.EntityFrameworkCore.Tests.Programs;

[Table("t")]
internal sealed class Row
{
    public long Id { get; set; }
}

internal sealed class ProgramContext(DbContextOptions<ProgramContext> options) : DbContext(options)
{
    public const int Migrations = 4;

    public DbSet<Row> Rows => Set<Row>();

    public static string MigrationName(int number) => $"M{number}";
}

/// <summary>Adds a table, and the row with minus its number.</summary>
internal abstract class Numbered(int number) : Migration
{
    protected override void Up(MigrationBuilder migrationBuilder)
    {
        migrationBuilder.Sql($"CREATE TABLE m{number} (v)");
        migrationBuilder.Sql($"INSERT INTO t (id) VALUES (-{number})");
    }
}

[DbContext(typeof(ProgramContext))]
[Migration("00000000000001_M1")]
internal sealed class M1() : Numbered(1);

[DbContext(typeof(ProgramContext))]
[Migration("00000000000002_M2")]
internal sealed class M2() : Numbered(2);

[DbContext(typeof(ProgramContext))]
[Migration("00000000000003_M3")]
internal sealed class M3() : Numbered(3);

[DbContext(typeof(ProgramContext))]
[Migration("00000000000004_M4")]
internal sealed class M4() : Numbered(4);
