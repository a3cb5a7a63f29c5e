CREATE TABLE IF NOT EXISTS "__EFMigrationsHistory" (
    "MigrationId" TEXT NOT NULL CONSTRAINT "PK___EFMigrationsHistory" PRIMARY KEY,
    "ProductVersion" TEXT NOT NULL
);

BEGIN TRANSACTION;
CREATE TABLE "Orders" (
    "Id" TEXT NOT NULL CONSTRAINT "PK_Orders" PRIMARY KEY,
    "Number" TEXT NOT NULL,
    "Cents" INTEGER NOT NULL,
    "PlacedAt" TEXT NOT NULL,
    CONSTRAINT "CK_Orders_Cents" CHECK (Cents > 0)
);

CREATE UNIQUE INDEX "IX_Orders_Number" ON "Orders" ("Number");

INSERT INTO "__EFMigrationsHistory" ("MigrationId", "ProductVersion")
VALUES ('00000000000000_Initial', '10.0.14');

COMMIT;
