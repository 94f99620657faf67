module mutations

go 1.21
